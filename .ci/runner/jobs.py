"""Runs a script or a batch of test classes as one process, and reads its results and costs."""

import json
import os
import re
import subprocess
import sys
import time
from bisect import bisect
from dataclasses import dataclass, field, replace
from datetime import datetime
from pathlib import Path
from xml.etree import ElementTree

from checks import Check

# The test command of README.md runs the other tests of these projects.
SLOW_FILTER = "Tier=Slow&Tier!=Quick"
QUICK_PROJECTS = {
    Path(project).stem
    for project in json.loads(Path("QuickTests.slnf").read_text())["solution"]["projects"]}
BREAKDOWN = re.compile(
    r"test run was aborted|Cleanup Failure|Catastrophic failure|^Incomplete:", re.MULTILINE)


@dataclass(frozen=True)
class Test:
    project: str
    test_class: str
    method: str
    name: str
    outcome: str
    error: str
    started: float
    ended: float


@dataclass
class Job:
    """A command with the folder for its output. Tests write their results there too."""

    checks: list[Check]
    command: list[str]
    folder: Path
    tests: list[Test] = field(default_factory=list)
    samples: list[tuple[float, float]] = field(default_factory=list)
    process: subprocess.Popen[bytes] | None = None

    @property
    def log(self) -> Path:
        return self.folder / "output.log"

    @property
    def failures(self) -> list[Test]:
        return [test for test in self.tests if test.outcome == "Failed"]

    def start(self) -> None:
        self.folder.mkdir(parents=True)

        # Each job has its own compiler server, which is measured and ended with it.
        variables = {
            "TestResults": str(self.folder.resolve()),
            "SharedCompilationId": f"gossip-{os.getpid()}-{self.folder.name}"}
        measure = [sys.executable, ".ci/runner/measure.py", str(self.folder / "cpu.txt")]
        with self.log.open("w") as log:
            self.process = subprocess.Popen(
                measure + self.command, stdout=log, stderr=log, env=os.environ | variables,
                start_new_session=True)

    def is_running(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def stop(self) -> None:
        if self.process is not None:
            self.process.terminate()

    def finish(self) -> None:
        """Waits for the process, and reads what it has written."""
        while self.is_running():
            time.sleep(0.1)
        lines = (self.folder / "cpu.txt").read_text().splitlines()
        self.samples = [(float(at), float(cpu)) for at, cpu in map(str.split, lines)]
        self.tests = [test for file in self.folder.rglob("*.trx") for test in read_tests(file)]

    def find_breakdown(self) -> str | None:
        """Returns why the job failed, unless its failed tests are the only reason."""
        output = self.log.read_text(errors="replace")
        if BREAKDOWN.search(output):
            return "A test host crashed, hung, ran nothing or could not clean up."
        if self.process is not None and self.process.returncode != 0 and not self.failures:
            return f"The exit code was {self.process.returncode}."
        ran = {test.test_class for test in self.tests}
        if missing := [c.name for c in self.checks if not c.is_step and c.name not in ran]:
            return f"No test of {', '.join(missing)} ran."
        return None

    def measure_checks(self) -> list[Check]:
        """Classes run one at a time, so each one costs what was used since the previous one."""
        if self.checks[0].is_step:
            return [self.measure(self.checks[0], self.samples[0][0], self.samples[-1][0])]

        ends = {test.test_class: test.ended for test in sorted(self.tests, key=lambda t: t.ended)}
        start = min((test.started for test in self.tests), default=0)
        measured = []
        for check in sorted(self.checks, key=lambda check: ends.get(check.name, 0)):
            end = ends.get(check.name, start)
            measured.append(self.measure(check, start, end))
            start = end
        return measured

    def measure(self, check: Check, start: float, end: float) -> Check:
        cpu = self.cpu_at(end) - self.cpu_at(start)
        return replace(check, cpu=max(cpu, 0), wall=end - start)

    def cpu_at(self, moment: float) -> float:
        """Interpolates between the samples before and after a moment."""
        index = min(max(bisect(self.samples, (moment, 0)), 1), len(self.samples) - 1)
        (start, before), (end, after) = self.samples[index - 1], self.samples[index]
        share = min(max((moment - start) / max(end - start, 0.01), 0), 1)
        return before + share * (after - before)


def read_tests(file: Path) -> list[Test]:
    run = ElementTree.parse(file)
    methods = {
        definition.attrib["id"]: method.attrib
        for definition in run.iterfind(".//{*}UnitTest")
        for method in definition.iterfind("{*}TestMethod")}
    tests = []
    for result in run.iterfind("{*}Results/{*}UnitTestResult"):
        method = methods[result.attrib["testId"]]
        error = (text for info in result.iterfind(".//{*}ErrorInfo") for text in info.itertext())
        ended = datetime.fromisoformat(result.attrib["endTime"]).timestamp()
        hours, minutes, seconds = map(float, result.get("duration", "0:0:0").split(":"))
        tests.append(Test(
            Path(method["codeBase"]).stem, method["className"], method["name"],
            result.attrib["testName"], result.attrib["outcome"],
            "\n".join(filter(str.strip, error)),
            ended - 3600 * hours - 60 * minutes - seconds, ended))
    return tests


def assembly_of(project: str) -> str:
    return f"artifacts/bin/{project}/release/{project}.dll"


def tier_filters_of(project: str) -> list[str]:
    """Leaves out the quick tier, which has its own step."""
    return [SLOW_FILTER] if project in QUICK_PROJECTS else []


def make_test_command(project: str, test_filter: str, folder: Path) -> list[str]:
    return [
        "dotnet", "test", assembly_of(project), "--filter", test_filter,
        "--settings", "tests/tests.runsettings", *os.environ["ON_HANG"].split(),
        "--logger", "trx", "--results-directory", str(folder),
        "--", "xUnit.ParallelizeTestCollections=false"]


def make_job(batch: list[Check], folder: Path) -> Job:
    if batch[0].is_step:
        return Job(batch, f".ci/{batch[0].name}".split(), folder)
    project = batch[0].project
    classes = "|".join(f"FullyQualifiedName~{check.name}." for check in batch)
    test_filter = "&".join([*tier_filters_of(project), f"({classes})"])
    command = make_test_command(project, test_filter, folder)
    return Job(batch, command, folder)


def make_retry(test: Test, folder: Path) -> Job:
    """Repeats one test. For a theory, that includes all of its cases."""
    test_filter = f"FullyQualifiedName={test.test_class}.{test.method}"
    return Job([Check(test.project, test.test_class)],
               make_test_command(test.project, test_filter, folder), folder)


def discover_classes(project: str, folder: Path) -> set[tuple[str, str]]:
    """Returns the classes of a project that need a line in the list."""
    listing = folder / f"{project}.txt"
    discovery = subprocess.run([
        "dotnet", "vstest", assembly_of(project),
        *(f"--TestCaseFilter:{tier}" for tier in tier_filters_of(project)),
        "--ListFullyQualifiedTests", f"--ListTestsTargetPath:{listing}"],
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    tests = listing.read_text().split() if listing.exists() else []
    if discovery.returncode != 0 or not tests:
        raise ValueError(f"The tests of {project} could not be listed: {discovery.stdout}")
    return {(project, test.rsplit(".", 1)[0]) for test in tests}
