"""Runs small lists of shell commands as steps."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

import pytest

from harness.system import eventually
from harness.tiers.explore import searches
from harness.tiers.run import Run, choose
from harness.tiers.schedule import startable, with_needs
from harness.tiers.step import CORES, SLOTS, Load, Step
from harness.tiers.steps import PACKAGED_BIN, STEPS, with_packaged_programs


@pytest.fixture(autouse=True)
def in_own_directory(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def step(name: str, command: str = "", *needs: str) -> Step:
    return Step(name, f"echo {name} >>ran; {command}", Load(slots=1), needs, ("test", "ci", "release"))


def succeeds(steps: list[Step], tier: str, *names: str) -> bool:
    Path("ran").write_text("")
    return Run(steps, Path("logs")).succeeds(tier, list(names))


def ran() -> list[str]:
    return sorted(Path("ran").read_text().split())


def test_continues_after_a_failure_and_shows_it(capsys: pytest.CaptureFixture[str]) -> None:
    broken = step("broken", "echo FAIL: the $((1 + 1))nd check; seq 100; false | true")
    assert not succeeds([broken, step("after", "", "broken"), step("other")], "test")
    assert ran() == ["broken", "other"]
    output = capsys.readouterr().out
    assert "FAIL: the 2nd check" in output and "needs broken" in output
    assert "1 passed, 2 failed, 0 skipped" in output


@pytest.mark.parametrize("mark", ["[  FAILED  ]", "[ TIMEOUT  ]", "SUMMARY:", "FAILED", "FAIL "])
def test_names_the_failed_case_in_the_table(mark: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert not succeeds([step("one", f"echo '{mark} Some.Case'; echo 9 passed; false")], "test")
    assert capsys.readouterr().out.splitlines()[-2].split()[-2:] == ["one", "Some.Case"]


@pytest.mark.parametrize(
    "line", ["skipped: no Go", "SKIP  a  no root", "SKIPPED [1] a.py: why", "# skipped 1"]
)
def test_fails_on_a_skip_only_in_ci_and_for_a_release(line: str) -> None:
    steps = [step("one", f"echo '{line}'; echo 3 passed")]
    assert succeeds(steps, "test")
    assert not succeeds(steps, "ci")
    assert not succeeds(steps, "release")


def test_runs_a_named_step_with_its_needs() -> None:
    steps = [step("a"), step("b", "", "a"), step("c"), step("d/1", "", "b"), step("d/2")]
    assert succeeds(steps, "all", "d/*")
    assert ran() == ["a", "b", "d/1", "d/2"]
    with pytest.raises(SystemExit, match="no step is named e"):
        succeeds(steps, "all", "a", "e")


def test_resumes_until_all_steps_have_passed() -> None:
    steps = [step("build/a"), step("good"), step("bad", "test -e fixed", "build/a"), step("edited")]
    steps.append(step("skips", "echo skipped: why"))
    assert not succeeds(steps, "all")
    Path("fixed").touch()
    steps[3] = step("edited", "true")
    assert succeeds(steps, "all")
    assert ran() == ["bad", "build/a", "edited", "skips"]
    assert succeeds(steps, "all")
    assert len(ran()) == len(steps)


@pytest.mark.parametrize("file", ["src/a/a.cc", "packaging/etcd.service", "CMakeLists.txt"])
def test_resumes_only_while_the_sources_of_the_programs_are_unchanged(file: str) -> None:
    def ran_after_edits(*files: str) -> list[str]:
        for path in map(Path, files):
            path.parent.mkdir(parents=True, exist_ok=True)
            with path.open("a") as text:
                text.write("more")
        assert not succeeds([step("package"), step("bad", "false", "package")], "release")
        return ran()

    assert ran_after_edits(file) == ["bad", "package"]
    assert ran_after_edits("src/a/a_test.cc", "src/a/README.md", "tests/a.py") == ["bad"]
    assert ran_after_edits(file) == ["bad", "package"]


def test_fails_if_the_sources_change_during_a_release() -> None:
    steps = [step("edits", "touch CMakeLists.txt"), step("after", "", "edits")]
    assert not succeeds(steps, "release")
    assert ran() == ["edits"]


def test_needs_no_reference_for_the_first_tier() -> None:
    steps = with_needs(choose(STEPS, "test", []), STEPS)
    assert steps and not any("tests/compat" in one.command for one in steps)


def test_gives_a_release_the_packaged_programs() -> None:
    steps = choose(with_packaged_programs(STEPS), "release", ["suites/peers", "kube/*", "scenes/*"])
    assert all(PACKAGED_BIN in one.command and "package/unpack" in one.needs for one in steps)


def test_explores_other_seeds_each_time() -> None:
    assert searches(1)[0].command != searches(1)[0].command


def test_repeats_a_step_that_has_failed_after_it_had_passed() -> None:
    steps = [step("one", "test ! -e broken")]
    assert succeeds(steps, "all", "one")
    Path("broken").touch()
    assert not succeeds(steps, "all", "one")
    assert not succeeds(steps, "all")


def test_ends_a_step_and_its_children_at_the_limit() -> None:
    hangs = replace(step("hangs", "sleep 600 & echo $! >child; wait"), limit_minutes=0.05)
    assert not succeeds([hangs], "test")
    program = Path("/proc", Path("child").read_text().strip(), "exe")
    eventually("the child exits", lambda: not program.exists())


def test_runs_waiting_steps_side_by_side() -> None:
    meets = "until [[ $(wc -l <ran) == 2 ]]; do sleep 0.1; done"
    assert succeeds([replace(step(name, meets), limit_minutes=1) for name in "ab"], "test")


def test_lets_no_step_overtake_one_that_needs_the_same_resource() -> None:
    alone = replace(step("alone"), load=Load(slots=SLOTS))
    build = replace(step("build"), load=Load(cores=CORES))
    assert list(startable([alone, step("later"), build], [step("running")])) == [build]


def test_lists_each_step_once_and_after_its_needs() -> None:
    earlier: set[str] = set()
    for one in STEPS:
        assert one.name not in earlier and earlier.issuperset(one.needs), one.name
        earlier.add(one.name)
