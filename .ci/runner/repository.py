"""What the runner reads from git, and the results that it keeps outside the clone."""

import os
import re
import subprocess
import time
from dataclasses import replace
from functools import cache
from pathlib import Path

from checks import Check, parse

RESULTS = Path(os.environ["CHECKS_CACHE"], "results.tsv")
DECLARATION = re.compile(r"^public (?:[a-z]+ )*class (\w+)[^:{;]*(?::\s*(\w+))?", re.MULTILINE)


def git(*arguments: str) -> list[str]:
    return subprocess.check_output(["git", *arguments], text=True).splitlines()


@cache
def read_head() -> tuple[str, int]:
    """Returns the commit and its time. A plus sign marks uncommitted changes."""
    commit, committed = git("log", "-1", "--format=%H %ct")[0].split()
    return (commit + "+" * bool(git("status", "--porcelain")), int(committed))


@cache
def read_change_times() -> dict[str, int]:
    """Maps each file in tests/ to the time of its last change."""
    times: dict[str, int] = {}
    committed = 0
    for line in git("log", "--format=%ct", "--name-only", "--no-renames", "--", "tests/*.cs"):
        if line.isdigit():
            committed = int(line)
        else:
            times.setdefault(line, committed)

    uncommitted = git("diff", "--name-only", "HEAD") + git("ls-files", "-o", "--exclude-standard")
    return times | dict.fromkeys(uncommitted, int(time.time()))


@cache
def read_declarations() -> dict[str, list[tuple[str, str]]]:
    """Maps the name of each public class to its files, each with its base class."""
    declarations: dict[str, list[tuple[str, str]]] = {}
    for file in git("ls-files", "-co", "--exclude-standard", "tests/*.cs"):
        text = Path(file).read_text() if Path(file).exists() else ""
        for name, base in DECLARATION.findall(text):
            declarations.setdefault(name, []).append((file, base))
    return declarations


def find_change_time(test_class: str) -> int:
    """Returns when a class, a namesake or one of their base classes was last changed."""
    name = test_class.split("+")[0].rsplit(".", 1)[-1]
    times = [0]
    for file, base in read_declarations().get(name, []):
        times.append(read_change_times().get(file, 0))
        if base != name:
            times.append(find_change_time(base))
    return max(times)


def save_result(check: Check) -> None:
    commit, committed = read_head()
    with RESULTS.open("a") as file:
        file.write(f"{commit}\t{replace(check, ran=committed)}\n")


def read_results(commits: set[str]) -> list[Check]:
    """Returns the results of this machine on the given commits, in the order of their runs."""
    lines = RESULTS.read_text().splitlines() if RESULTS.exists() else []
    rows = (line.split("\t", 1) for line in lines)
    return [parse(row[1]) for row in rows if row[0] in commits]


def list_commits(since: str | None = None) -> set[str]:
    """Returns the history, or its part from a commit on, with and without uncommitted changes."""
    commits = git("rev-list", "HEAD", *([f"^{since}^"] if since else []))
    return {*commits, *(f"{commit}+" for commit in commits)}
