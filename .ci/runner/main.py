"""Runs the checks of .ci/checks.tsv. Start it through .ci/run: see docs/internals/ci.md."""

import argparse
import itertools
import os
import shutil
import signal
import sys
import time
import traceback
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from pathlib import Path

import checks as rules
import repository
from checks import Check
from jobs import Job, Test, discover_classes, make_job, make_retry

LIST = Path(".ci/checks.tsv")
OUTPUT = Path("artifacts/checks")
RETRIES = 3

# A broken fixture fails hundreds of tests, which would hide the other failures.
FAILURES_SHOWN = 5


class Run:
    """The jobs of one invocation, and what they have found."""

    def __init__(self, lanes: int, stops_early: bool) -> None:
        self.lanes = lanes
        self.stops_early = stops_early
        self.passed = 0
        self.problems: list[str] = []
        self.notes: list[str] = []
        self.costs: list[Check] = []
        self.cpu = 0.0
        self.numbers = itertools.count(1)

    def execute(self, checks: list[Check]) -> None:
        """Runs checks side by side. Failed tests are repeated when the machine is quiet."""
        waiting = rules.make_batches(checks)
        running: list[Job] = []
        postponed: list[Job] = []
        try:
            while waiting or running:
                while waiting and len(running) < self.lanes:
                    running.append(make_job(waiting.pop(0), self.make_folder()))
                    running[-1].start()
                time.sleep(0.2)
                for job in [job for job in running if not job.is_running()]:
                    running.remove(job)
                    self.report(job)
                    part = job.checks[0].part
                    is_decisive = part == "setup" or (part == "first" and self.stops_early)
                    if job.failures and not (is_decisive and self.is_broken(job)):
                        postponed.append(job)
                    elif not self.judge(job) and is_decisive:
                        print("The run stops, because one of its first checks failed.")
                        return
        finally:
            for job in running:
                job.stop()
            while any(job.is_running() for job in running):
                time.sleep(0.2)
        for job in postponed:
            self.judge(job)

    def discover_classes(self) -> set[tuple[str, str]]:
        projects = [folder.name for folder in Path("tests").glob("**/*.Tests")]
        before = os.times()
        with ThreadPoolExecutor(self.lanes) as pool:
            listings = list(pool.map(discover_classes, projects, itertools.repeat(OUTPUT)))
        after = os.times()
        self.cpu += after.children_user - before.children_user
        self.cpu += after.children_system - before.children_system
        return set().union(*listings)

    def make_folder(self) -> Path:
        return OUTPUT / f"{next(self.numbers):03}"

    def report(self, job: Job) -> None:
        job.finish()
        (started, _), (ended, cpu) = job.samples[0], job.samples[-1]
        self.cpu += cpu
        result = "FAILED" if job.failures or job.find_breakdown() else "passed"
        print(f"{result}: {describe(job)} ({cpu:.0f} CPU s, {ended - started:.0f} s, {job.log})")
        for test in job.failures[:FAILURES_SHOWN]:
            print(f"  {test.name}\n{indent(test.error.splitlines()[:2])}")

    def judge(self, job: Job) -> bool:
        """Records the problems and the results of a job, and returns whether it has none."""
        problems = len(self.problems)
        results: dict[str, str] = {}
        for test in filter(is_unexpected_skip, job.tests):
            results[test.test_class] = "skipped"
            reports = self.problems if os.environ.get("CI") == "true" else self.notes
            reports.append(f"Skipped, and not in .ci/skips-allowed: {test.name}")

        for test in job.failures[:FAILURES_SHOWN]:
            result = "unstable" if self.excuse(test, job) else "failed"
            if results.get(test.test_class) != "failed":
                results[test.test_class] = result
        if others := job.failures[FAILURES_SHOWN:]:
            results |= {test.test_class: "failed" for test in others}
            self.problems.append(f"Further failed tests in {job.log}: {len(others)}")

        if breakdown := job.find_breakdown():
            tail = indent(job.log.read_text(errors="replace").splitlines()[-15:])
            self.problems.append(f"{describe(job)}: {breakdown} The end of {job.log}:\n{tail}")

        self.passed += sum(test.outcome == "Passed" for test in job.tests)
        for check in job.measure_checks():
            own = [r for name, r in results.items() if check.is_step or name == check.name]
            result = "failed" if breakdown else max(own, key=rules.RESULTS.index, default="passed")
            repository.save_result(replace(check, result=result))
            self.costs.append(check)
        return len(self.problems) == problems

    def is_broken(self, job: Job) -> bool:
        """Tells without waiting for a quiet machine whether a failure is certain."""
        if job.find_breakdown() or any(explain_no_excuse(test, job) for test in job.failures):
            return True
        return not any(self.passes_alone(job.failures[0]) for _ in range(RETRIES))

    def excuse(self, test: Test, job: Job) -> bool:
        """Repeats a failed test if it may merely be unstable, and returns whether it is."""
        reason = explain_no_excuse(test, job)
        if reason is None and not all(self.passes_alone(test) for _ in range(RETRIES)):
            reason = "it failed again"

        details = f"{test.name} (first log: {job.log})\n{indent(test.error.splitlines()[:6])}"
        if reason is None:
            self.notes.append(f"UNSTABLE, fix it next: {details}")
        else:
            self.problems.append(f"{details}\n    It is not excused, because {reason}.")
        return reason is None

    def passes_alone(self, test: Test) -> bool:
        retry = make_retry(test, self.make_folder())
        retry.start()
        try:
            self.report(retry)
        finally:
            retry.stop()
        return not retry.failures and not retry.find_breakdown()

    def summarize(self, left_out: int, seconds: float) -> None:
        if self.costs:
            print("The most expensive checks, in CPU seconds:")
        for check in sorted(self.costs, key=lambda check: -check.cpu)[:10]:
            print(f"{check.cpu:6.0f}  {check.name}")
        for note in self.notes:
            print(note)
        for problem in self.problems:
            print(f"FAILED: {problem}")
        print(f"{len(self.costs)} checks ran in {seconds:.0f} s with {self.cpu:.0f} CPU s, "
              f"and {left_out} were left out.")
        print(f"{self.passed} passed, {len(self.problems)} failed")


def describe(job: Job) -> str:
    first = job.checks[0]
    return first.name if len(job.checks) == 1 else f"{len(job.checks)} classes of {first.project}"


def indent(lines: list[str]) -> str:
    return "\n".join(f"    {line[:300]}" for line in lines)


def explain_no_excuse(test: Test, job: Job) -> str | None:
    check = next(c for c in job.checks if c.is_step or c.name == test.test_class)
    is_changed = check.is_recent(repository.find_change_time(test.test_class))
    return rules.explain_no_excuse(f"{test.test_class}.{test.method}", test.error, is_changed)


def is_unexpected_skip(test: Test) -> bool:
    allowed = os.environ["ALLOWED_SKIPS"].splitlines()
    return test.outcome == "NotExecuted" and not any(part in test.name for part in allowed)


def is_named(check: Check, name: str) -> bool:
    return name in (check.name, check.project) or check.name.endswith(f".{name}")


def select(checks: list[Check], arguments: argparse.Namespace) -> list[Check]:
    if arguments.names:
        return [check for check in checks if check.part == "setup"
                or any(is_named(check, name) for name in arguments.names)]

    if arguments.all:
        commits = repository.list_commits(arguments.since or "HEAD")
        if repository.read_head()[0].endswith("+") and not arguments.since:
            print("The clone has uncommitted changes, so this run cannot continue or be continued.")
            commits = set()
        latest = {result.key: result.result for result in repository.read_results(commits)}
        remaining = [check for check in checks if check.part == "setup"
                     or latest.get(check.key) not in ("passed", "unstable")]
        print(f"{len(checks) - len(remaining)} checks have passed before, and are not repeated.")
        return remaining

    gate = rules.select_gate(checks, lambda check: repository.find_change_time(check.name))
    if arguments.rest is None:
        return gate

    parts = rules.split_rest(checks, gate)
    if not 1 <= arguments.rest <= len(parts):
        raise ValueError(f"There is no part {arguments.rest}. The last one is {len(parts)}.")
    print(f"This is part {arguments.rest} of {len(parts)}.")
    return parts[arguments.rest - 1]


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        ".ci/run", description="Runs the gate, which every change must pass.")
    mode = parser.add_mutually_exclusive_group()
    mode.add_argument("names", nargs="*", default=[], metavar="NAME",
                      help="run these steps, test classes or test projects instead")
    mode.add_argument("--rest", nargs="?", const=1, type=int, metavar="PART",
                      help="run a part of what the gate leaves out; part 1 has waited longest")
    mode.add_argument("--all", action="store_true",
                      help="run every check that has not yet passed on this commit")
    mode.add_argument("--record", action="store_true",
                      help="write the results and costs of this machine's runs to the list")
    parser.add_argument("--since", metavar="COMMIT",
                        help="with --all, also accept results from COMMIT and later commits")
    parser.add_argument("--list", action="store_true", help="print the selection, and run nothing")
    parser.add_argument("--lanes", type=int, default=2 * len(os.sched_getaffinity(0)),
                        help="how many checks run at once (default: two for each core)")
    arguments = parser.parse_args()
    if arguments.since and not arguments.all:
        parser.error("--since needs --all.")
    if arguments.record and arguments.list:
        parser.error("--record cannot be combined with --list.")
    if arguments.lanes < 1:
        parser.error("--lanes needs a positive number.")
    return arguments


def list_overdue(checks: list[Check], selected: list[Check]) -> list[str]:
    """Names what the budget leaves out although it has not passed since its last change."""
    return [f"Left out, although it has changed or failed. Run it by its name: {check.name}"
            for check in checks if check not in selected
            and (repository.find_change_time(check.name) > check.ran or check.result != "passed")]


def record(checks: list[Check]) -> int:
    commits = repository.list_commits()
    results = repository.read_results(commits | {f"{commit}+" for commit in commits})
    listed = {check.key for check in checks}
    merged = rules.merge(checks, (
        result for result in results
        if result.key in listed or repository.is_declared(result.name)))
    LIST.write_text(rules.format_list(merged))
    print(f"Lines of {LIST} that have changed: {len(set(merged) - set(checks))}")
    excess = rules.find_excess(merged)
    print(*excess, sep="\n", end="\n" * len(excess))
    return len(excess)


def run_checks(run: Run, checks: list[Check], arguments: argparse.Namespace) -> None:
    for name in arguments.names:
        if not any(is_named(check, name) for check in checks) and not repository.is_declared(name):
            raise ValueError(f"There is no step, project or test class named '{name}'.")

    selected = select(checks, arguments)
    if not arguments.names:
        run.problems += rules.find_excess(checks) + rules.find_missing_steps(checks)
    if not (arguments.names or arguments.all or arguments.rest):
        run.notes += list_overdue(checks, selected)
    print(f"Selected {len(selected)} of {len(checks)} checks, "
          f"with a recorded cost of {rules.cost_of(selected):.0f} CPU s.")
    if arguments.list:
        print(rules.format_list(selected), end="")
        return

    if not run.problems:
        shutil.rmtree(OUTPUT, ignore_errors=True)
        run.execute([check for check in selected if check.part == "setup"])
    if run.problems:
        return

    classes = run.discover_classes()
    if arguments.names:
        new = classes - {check.key for check in checks}
        selected = select(checks + [Check(*key) for key in new], arguments)
        run.problems += [f"{name} has no slow tests. The step quick-tests runs the others."
                         for name in arguments.names
                         if not any(is_named(check, name) for check in selected)]
    else:
        run.problems += rules.find_mismatches(checks, classes)
    if not run.problems:
        run.execute([check for check in selected if check.part != "setup"])


def main() -> int:
    arguments = parse_arguments()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    signal.signal(signal.SIGHUP, signal.default_int_handler)
    started = time.monotonic()
    run = Run(arguments.lanes, stops_early=not arguments.all)
    checks: list[Check] = []
    try:
        checks = rules.parse_list(LIST.read_text())
        if arguments.record:
            return record(checks)

        # The results belong to the commit on which the run began.
        repository.read_head()
        run_checks(run, checks, arguments)
    except ValueError as error:
        run.problems.append(str(error))
    except KeyboardInterrupt:
        run.problems.append("The run was interrupted.")
    except Exception:
        run.problems.append(traceback.format_exc())

    if run.problems or not arguments.list:
        left_out = {check.key for check in checks} - {check.key for check in run.costs}
        run.summarize(len(left_out), time.monotonic() - started)
    return 1 if run.problems else 0


if __name__ == "__main__":
    sys.exit(main())
