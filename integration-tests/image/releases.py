"""The files that "run --release" has made."""

import os
import platform
from pathlib import Path

from containers import IMAGE

VERSION = IMAGE.split("-cairn.")[1]
FIRST, SECOND, NEXT = (Path(os.environ["CAIRN_RELEASES"], run) for run in ("first", "second", "next"))
ARCH = {"x86_64": "amd64", "aarch64": "arm64"}[platform.machine()]
ARCHIVE = f"cairn-{VERSION}-linux-{ARCH}.tar.gz"
DEB = f"cairn_{VERSION}_{ARCH}.deb"
RPM = f"cairn-{VERSION}-1.{platform.machine()}.rpm"
