"""Tests of the rules that select checks and excuse failures."""

import unittest
from dataclasses import replace

import checks as rules
from checks import Check

DAY = 24 * 60 * 60
BUILD = Check(rules.STEP, "lint", "setup", cpu=rules.GATE_BUDGET - 250)


def make_class(name: str, day: int = 10, result: str = "passed") -> Check:
    return Check("Tests", name, cpu=100, wall=1, ran=day * DAY, result=result)


def select(checks: list[Check], changed: str = "", day: int = 11) -> list[str]:
    gate = rules.select_gate([BUILD, *checks], lambda check: day * DAY * (check.name == changed))
    return [check.name for check in gate]


class SelectionTests(unittest.TestCase):
    def test_the_gate_takes_the_classes_that_have_waited_longest(self) -> None:
        classes = [make_class("a", 9), make_class("b", 7), make_class("c", 8)]
        self.assertEqual(["lint", "b", "c"], select(classes))
        self.assertEqual(["lint", "b", "c"], select(classes[::-1]))

    def test_unstable_and_changed_classes_come_before_old_ones(self) -> None:
        classes = [make_class("old", 1), make_class("new"), make_class("bad", result="unstable")]
        self.assertEqual(["lint", "bad", "new"], select(classes, changed="new"))

    def test_a_class_stays_changed_after_its_first_run_but_not_for_ever(self) -> None:
        self.assertTrue(make_class("a", 10).is_recent(10 * DAY))
        self.assertFalse(make_class("a", 11).is_recent(10 * DAY))

    def test_the_parts_of_the_rest_have_each_other_check_once_and_take_turns(self) -> None:
        checks = [BUILD, *(make_class(f"{number:02}") for number in range(30))]
        gate = rules.select_gate(checks, lambda _: 0)
        parts = rules.split_rest(checks, gate)
        self.assertCountEqual(checks, gate + [check for part in parts for check in part[1:]])
        self.assertLessEqual(max(map(rules.cost_of, parts)), rules.REST_BUDGET)

        recorded = rules.merge(checks, [replace(check, ran=11 * DAY) for check in parts[0][1:]])
        self.assertEqual(parts[1], rules.split_rest(recorded, gate)[0])

    def test_the_cheap_part_starts_before_longer_batches(self) -> None:
        cheap = replace(make_class("cheap"), part="first")
        batches = rules.make_batches([replace(make_class("long"), wall=99), cheap])
        self.assertEqual([cheap], batches[0])


class ListTests(unittest.TestCase):
    def test_a_list_is_read_as_it_was_written(self) -> None:
        checks = [BUILD, make_class("a")]
        self.assertEqual(checks, rules.parse_list(rules.format_list(checks)))

    def test_a_line_with_an_unknown_part_or_without_tabs_is_refused(self) -> None:
        for line in (str(replace(BUILD, part="later")), str(BUILD).replace("\t", " ")):
            self.assertRaises(ValueError, rules.parse, line)

    def test_an_expensive_fixed_part_is_reported(self) -> None:
        build = replace(BUILD, cpu=rules.FIXED_BUDGET)
        self.assertEqual([], rules.find_excess([build, make_class("a")]))
        self.assertTrue(rules.find_excess([build, replace(make_class("a"), part="fixed")]))

    def test_steps_that_are_missing_or_outside_the_gate_are_reported(self) -> None:
        steps = [replace(BUILD, name=name) for name in rules.GATE_STEPS]
        steps.append(Check(rules.STEP, "release-programs --applications"))
        steps.append(Check(rules.STEP, "package --applications"))
        self.assertEqual([], rules.find_missing_steps(steps))
        self.assertIn("package --applications", rules.find_missing_steps(steps[:-1])[0])
        self.assertTrue(rules.find_missing_steps([replace(s, part="rest") for s in steps]))

    def test_classes_without_a_line_and_lines_without_a_class_are_reported(self) -> None:
        new, gone = rules.find_mismatches([BUILD, make_class("Gone")], {("Tests", "New")})
        self.assertIn("New belongs to no part", new)
        self.assertIn("no slow tests in Gone", gone)

    def test_cached_failed_and_outdated_runs_keep_the_recorded_cost(self) -> None:
        old = make_class("a")
        results = [replace(BUILD, cpu=5), replace(old, cpu=1, result="failed"), make_class("a", 9)]
        self.assertEqual([BUILD, replace(old, result="failed")], rules.merge([BUILD, old], results))


class ExcuseTests(unittest.TestCase):
    def test_an_ordinary_failure_of_an_unchanged_test_can_be_excused(self) -> None:
        self.assertIsNone(rules.explain_no_excuse("Gossip.Tests.A.It_closes", "Timeout", False))

    def test_changed_tests_simulations_and_failures_about_data_cannot(self) -> None:
        for test, error, is_changed in [
                ("Gossip.Tests.A.It_closes", "Timeout", True),
                ("Gossip.NodeSimulation.Tests.A.It_runs", "Timeout", False),
                ("Gossip.Tests.Scenarios.A.It_runs", "Timeout", False),
                ("Gossip.Mqtt.Tests.HandoverSimulationTests.It_runs", "Timeout", False),
                ("Gossip.Tests.A.It_counts", "Expected: 100\nActual:   99", False),
                ("Gossip.Tests.A.Nothing_is_lost", "Timeout", False),
                ("Gossip.Tests.A.A_message_is_handled_once", "Timeout", False),
                ("Gossip.Tests.A.A_stranger_reads_nothing", "Timeout", False),
                ("Gossip.Tests.A.It_reads", "Assert.Equal() Failure: Collections differ", False)]:
            self.assertIsNotNone(rules.explain_no_excuse(test, error, is_changed), test)
