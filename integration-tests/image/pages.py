"""The commands that the pages of the manual print.

For tests in shell, "pages.py PAGE DIRECTORY" writes block N of each section of a deployment's page to the file
"page/TITLE.N", and those of the runbooks to "runbooks/TITLE.N".
"""

import re
import sys
from pathlib import Path

from containers import REPOSITORY


def read_page(path):
    """The blocks of commands of each section, by its title. Those before the first section have the title ""."""
    parts = re.split(r"(?m)^## (.*)\n", path.read_text())
    blocks = [re.findall(r"(?ms)^```sh\n(.*?)^```$", text) for text in parts[::2]]
    return {title: found for title, found in zip(["", *parts[1::2]], blocks) if found}


def read_runbooks(deployment):
    """The blocks of each runbook, changed as the table on the page of a deployment tells its reader to.

    The result is empty if the page has no such table.
    """
    rows = re.findall(r"(?m)^\| (`.*`) \| `(.*)` \|$", deployment.read_text())
    typed = {old: new.replace("\\|", "|") for olds, new in rows for old in re.findall("`(.*?)`", olds)}
    if not typed:
        return {}
    printed = re.compile("|".join(map(re.escape, typed)))
    manual = REPOSITORY / "docs/operate"
    sections = read_page(manual / "runbooks.md") | read_page(manual / "restore.md")
    return {title: [printed.sub(lambda match: typed[match[0]], block) for block in blocks]
            for title, blocks in sections.items()}


def join_blocks(blocks):
    """A script that ends at the first block that fails. "set -e" alone ignores a failure before "&&"."""
    return "\n[ $? = 0 ]\n".join(blocks)


def write_blocks(sections, directory):
    directory.mkdir(parents=True)
    for title, blocks in sections.items():
        for number, block in enumerate(blocks, 1):
            (directory / f"{title}.{number}").write_text(block)


if __name__ == "__main__":
    source, target = map(Path, sys.argv[1:])
    write_blocks(read_page(source), target / "page")
    write_blocks(read_runbooks(source), target / "runbooks")
