"""The list of checks in .ci/checks.tsv, and the rules that select from it. It does no I/O."""

import re
from collections.abc import Callable, Iterable
from dataclasses import dataclass, replace

# The budgets are CPU seconds. Two cores provide 3,000 in 25 minutes, and the gate plans for less
# because they are not busy all the time, and a fresh clone builds and downloads more than a
# recorded run. The fixed part must leave room for changed classes.
GATE_BUDGET = 2100
FIXED_BUDGET = 1700
REST_BUDGET = 3300

# The CPU seconds that a test host needs to start and to discover its tests.
HOST_COST = 8

# A batch of classes ends after this many seconds, so that the last ones keep all lanes busy.
BATCH_SECONDS = 240

# A class counts as changed until it has run on a commit that is this many seconds newer.
RECENT_SECONDS = 12 * 60 * 60

PARTS = ("setup", "first", "fixed", "rest")
RESULTS = ("passed", "unstable", "failed", "skipped")
STEP = "step"
GATE_STEPS = ("scripts", "lint", "newest-release", "quick-tests", "package", "release-programs")
COLUMNS = "# part\tcpu\twall\tran\tresult\tproject\tname"

SIMULATIONS_AND_TRIALS = re.compile(
    r"^[\w.]*(Simulat|Scenarios\.|Crash|Trial|Adversary|Fuzz|Differential)\w*\.")
ABOUT_DATA = re.compile(
    r"(?<![a-z])(los[et]s?|loss|missing|miss(es|ed)|surviv\w+|acknowledged"
    r"|repeat\w*|duplicat\w+|twice|once|every.message|killed"
    r"|unauthori\w+|forbid\w*|forged|denied|strangers?|outsiders?|revoked|secrets?|rights?"
    r"|collections differ|Assert\.(Single|Empty)|item not found|Expected: +\d+|ConvergeAsync"
    r")(?![a-z])", re.IGNORECASE)


@dataclass(frozen=True)
class Check:
    """A script or a test class, with the cost and the result of its last recorded run."""

    project: str
    name: str
    part: str = "rest"
    cpu: float = 5
    wall: float = 15
    ran: int = 0
    """The time of the commit on which it ran, in seconds since 1970."""
    result: str = "passed"

    @property
    def key(self) -> tuple[str, str]:
        return (self.project, self.name)

    @property
    def is_step(self) -> bool:
        return self.project == STEP

    def is_recent(self, changed_at: int) -> bool:
        return changed_at > self.ran - RECENT_SECONDS

    def __str__(self) -> str:
        figures = f"{self.cpu:.1f}\t{self.wall:.0f}\t{self.ran}"
        return f"{self.part}\t{figures}\t{self.result}\t{self.project}\t{self.name}"


def parse(line: str) -> Check:
    try:
        part, cpu, wall, ran, result, project, name = line.split("\t")
        check = Check(project, name, part, float(cpu), float(wall), int(ran), result)
    except ValueError:
        raise ValueError(f"This line needs seven columns with tabs between them: {line}") from None
    if not check.cpu >= 0 or result not in RESULTS:
        raise ValueError(f"This line has an invalid cost or result: {line}")
    if part not in PARTS:
        raise ValueError(f"{name} belongs to no part. The parts are: {', '.join(PARTS)}")
    return check


def parse_list(text: str) -> list[Check]:
    return [parse(line) for line in text.splitlines() if line.strip() and line[0] != "#"]


def format_list(checks: Iterable[Check]) -> str:
    ordered = sorted(checks, key=lambda c: (PARTS.index(c.part), not c.is_step, c.key))
    return "".join(f"{line}\n" for line in [COLUMNS, *ordered])


def make_batches(checks: Iterable[Check]) -> list[list[Check]]:
    """Groups the classes that share a test host. The cheap part is first, then long batches."""
    batches: list[list[Check]] = []
    filling: dict[tuple[bool, str], list[Check]] = {}
    for check in sorted(checks, key=lambda c: c.key):
        host = (check.part == "first", check.project)
        batch = filling.get(host)
        if check.is_step or batch is None or wall_of(batch) + check.wall > BATCH_SECONDS:
            batch = filling[host] = []
            batches.append(batch)
        batch.append(check)
    return sorted(batches, key=lambda batch: (batch[0].part != "first", -wall_of(batch)))


def wall_of(checks: list[Check]) -> float:
    return sum(check.wall for check in checks)


def cost_of(checks: list[Check]) -> float:
    hosts = sum(not batch[0].is_step for batch in make_batches(checks))
    return sum(check.cpu for check in checks) + hosts * HOST_COST


def select_fixed(checks: list[Check]) -> list[Check]:
    return [check for check in checks if check.part != "rest"]


def select_gate(checks: list[Check], changed_at: Callable[[Check], int]) -> list[Check]:
    """Adds failed, changed and then the least recently run checks while the budget lasts."""

    def urgency(check: Check) -> tuple[bool, int, int, tuple[str, str]]:
        changed = changed_at(check) if check.is_recent(changed_at(check)) else 0
        return (check.result == "passed", -changed, check.ran, check.key)

    selected = select_fixed(checks)
    for check in sorted((c for c in checks if c.part == "rest"), key=urgency):
        if cost_of([*selected, check]) <= GATE_BUDGET:
            selected.append(check)
    return selected


def split_rest(checks: list[Check], gate: list[Check]) -> list[list[Check]]:
    """Splits what the gate leaves out into parts. The first has waited longest."""
    setup = [check for check in checks if check.part == "setup"]
    parts: list[list[Check]] = []
    for check in sorted(set(checks) - set(gate), key=lambda c: (c.ran, c.key)):
        if not parts or cost_of([*parts[-1], check]) > REST_BUDGET:
            parts.append([*setup])
        parts[-1].append(check)
    return parts


def find_excess(checks: list[Check]) -> list[str]:
    cost = cost_of(select_fixed(checks))
    if cost <= FIXED_BUDGET:
        return []
    return [f"The fixed part costs {cost:.0f} CPU seconds, and may cost {FIXED_BUDGET}. "
            "Make a check cheaper, or move it to the part 'rest' in .ci/checks.tsv."]


def find_missing_steps(checks: list[Check]) -> list[str]:
    steps = {check.name for check in checks if check.is_step}
    fixed = {check.name for check in select_fixed(checks)}
    others = ["package --applications", "release-programs --applications"]
    missing = [s for s in GATE_STEPS if s not in fixed] + [s for s in others if s not in steps]
    return [f"The step '{step}' is missing from its part in .ci/checks.tsv." for step in missing]


def find_mismatches(checks: list[Check], classes: set[tuple[str, str]]) -> list[str]:
    listed = {check.key for check in checks if not check.is_step}
    new = [f"{name} belongs to no part. Run '.ci/run {name.rsplit('.', 1)[-1]}' and then "
           "'.ci/run --record', and commit .ci/checks.tsv." for _, name in sorted(classes - listed)]
    gone = [f"{project} has no slow tests in {name}. Delete its line from .ci/checks.tsv."
            for project, name in sorted(listed - classes)]
    return new + gone


def merge(checks: list[Check], results: Iterable[Check]) -> list[Check]:
    """Applies results, oldest first, to the list. A new class joins the part 'rest'."""
    merged = {check.key: check for check in checks}
    for result in results:
        old = merged.get(result.key, Check(*result.key, cpu=0))
        if result.ran < old.ran or result.result == "skipped":
            continue

        # A failure ends early or waits for a deadline, and a cache hides most of a step's cost.
        is_typical = result.result == "passed" and not (old.is_step and result.cpu < old.cpu / 2)
        costs = result if is_typical else old
        merged[result.key] = replace(result, part=old.part, cpu=costs.cpu, wall=costs.wall)
    return list(merged.values())


def explain_no_excuse(test: str, error: str, is_changed: bool) -> str | None:
    """Returns why a failed test must fail the run even if it passes when it is repeated."""
    if is_changed:
        return "its class has changed"
    if SIMULATIONS_AND_TRIALS.search(test):
        return "it is a simulation or a trial"
    if word := ABOUT_DATA.search(f"{test} {error}"):
        return f"it may concern lost, repeated or unauthorized data ('{word[0]}')"
    return None
