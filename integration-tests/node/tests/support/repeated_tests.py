"""Checks that only a killed member has made Ginkgo repeat a test.

    repeated_tests.py REPORT BEGIN END      Ginkgo's report in JSON, and the time of that fault in epoch seconds

A write that is under way when its member or the leader is killed has an unknown outcome. etcd's client does not repeat
it, so the API server returns the error, as it would with etcd. No other failure is accepted.
"""

import json
import re
import sys
from datetime import datetime
from pathlib import Path

INTERRUPTED = re.compile("error reading from server|etcdserver: (leader changed|request timed out)")


def is_caused_by_kill(failure: dict, begin: float, end: float) -> bool:
    time = datetime.fromisoformat(failure["TimelineLocation"]["Time"]).timestamp()
    return begin <= time <= end and INTERRUPTED.search(failure["Message"]) is not None


def main(report: Path, begin: float, end: float) -> int:
    status = 0
    for test in json.loads(report.read_text())[0]["SpecReports"]:
        if test["NumAttempts"] > 1:
            failures = [entry["Failure"] for entry in test["AdditionalFailures"]]
            accepted = all(is_caused_by_kill(failure, begin, end) for failure in failures)
            print("repeated after the kill:" if accepted else "FAILED without a kill:", test["LeafNodeText"])
            print(*(failure["Message"] for failure in failures), sep="\n")
            status |= not accepted
    return status


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1]), float(sys.argv[2]), float(sys.argv[3])))
