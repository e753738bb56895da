"""What the runner reads from git, and the results that it keeps outside the clone."""

import contextlib
import os
import re
import subprocess
import time
from dataclasses import replace
from functools import cache
from pathlib import Path

from checks import Check, parse

RESULTS = Path(os.environ["CHECKS_CACHE"], "results.tsv")
DECLARATION = re.compile(r"^ *public (?:[a-z]+ )*class (\w+)[^:{;]*(?::\s*(\w+))?", re.M)


def git(*arguments: str) -> list[str]:
    return subprocess.check_output(["git", *arguments], text=True).splitlines()


@cache
def read_head() -> tuple[str, int]:
    """Returns the commit and its time. A plus sign marks uncommitted changes."""
    commit, committed = git("log", "-1", "--format=%H %ct")[0].split()
    return (commit + "+" * bool(git("status", "--porcelain")), int(committed))


@cache
def read_change_times() -> dict[str, int]:
    """Maps each file in tests/ to the time of its last change, which a rebase keeps."""
    times: dict[str, int] = {}
    authored = 0
    for line in git("log", "--format=%at", "--name-only", "--no-renames", "--", "tests/*.cs"):
        if line.isdigit():
            authored = int(line)
        else:
            times.setdefault(line, authored)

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


def shorten(test_class: str) -> str:
    return test_class.split("+")[0].rsplit(".", 1)[-1]


def is_declared(test_class: str) -> bool:
    return shorten(test_class) in read_declarations()


def find_change_time(test_class: str) -> int:
    """Returns when a class, a namesake or one of their base classes was last changed."""
    name = shorten(test_class)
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
    results = []
    for commit, _, result in (line.partition("\t") for line in lines):
        # An interrupted run may have left half a line. That check merely runs again.
        with contextlib.suppress(ValueError):
            results += [parse(result)] if commit in commits else []
    return results


def list_commits(since: str | None = None) -> set[str]:
    """Returns the history, or its part from a commit on."""
    if since is None:
        return set(git("rev-list", "HEAD"))
    try:
        return {*git("rev-list", f"{since}..HEAD"), *git("rev-parse", f"{since}^{{commit}}")}
    except subprocess.CalledProcessError:
        raise ValueError(f"--since needs a commit, not '{since}'.") from None
