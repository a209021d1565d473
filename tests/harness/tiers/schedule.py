"""Runs steps in the order of their list, side by side as far as their loads fit."""

from __future__ import annotations

import threading
from collections.abc import Callable, Container, Generator, Iterator
from concurrent.futures import FIRST_COMPLETED, Future, ThreadPoolExecutor, wait
from dataclasses import replace

from harness.tiers.step import CORES, SLOTS, Result, Step, Verdict


def with_needs(wanted: list[Step], steps: list[Step], done: Container[str] = ()) -> list[Step]:
    """Adds the needs of the wanted steps, except those that are done. It keeps the list's order."""
    needs = {step.name: tuple(need for need in step.needs if need not in done) for step in steps}
    names = {step.name for step in wanted}
    while missing := {need for name in names for need in needs[name]} - names:
        names |= missing
    return [replace(step, needs=needs[step.name]) for step in steps if step.name in names]


def startable(ready: list[Step], running: list[Step]) -> Iterator[Step]:
    """A step that does not fit yet reserves its load, so that later steps cannot starve it."""
    cores = CORES - sum(step.load.cores for step in running)
    slots = SLOTS - sum(step.load.slots for step in running)
    for step in ready:
        if step.load.cores <= max(cores, 0) and step.load.slots <= max(slots, 0):
            yield step
        cores -= step.load.cores
        slots -= step.load.slots


def run_all(
    steps: list[Step], execute: Callable[[Step, threading.Event], Result]
) -> Generator[tuple[Step, Result], None, None]:
    """Yields each result as it comes. An exception, such as Ctrl-C, cancels the running steps."""
    pending, verdicts = list(steps), dict[str, Verdict]()
    running: dict[Future[Result], Step] = {}
    is_canceled = threading.Event()
    with ThreadPoolExecutor(CORES + SLOTS) as pool:
        try:
            while pending or running:
                ready = [step for step in pending if verdicts.keys() >= set(step.needs)]
                if blocked := [step for step in ready if broken_need(step, verdicts)]:
                    step = blocked[0]
                    pending.remove(step)
                    result = Result(Verdict.BLOCKED, 0, f"needs {broken_need(step, verdicts)}")
                else:
                    for step in startable(ready, list(running.values())):
                        pending.remove(step)
                        running[pool.submit(execute, step, is_canceled)] = step
                    done = wait(running, return_when=FIRST_COMPLETED).done.pop()
                    step, result = running.pop(done), done.result()
                verdicts[step.name] = result.verdict
                yield step, result
        finally:
            is_canceled.set()


def broken_need(step: Step, verdicts: dict[str, Verdict]) -> str:
    """After a skipped need the step runs, and skips what it cannot check."""
    broken = (Verdict.FAILED, Verdict.BLOCKED)
    return next((need for need in step.needs if verdicts[need] in broken), "")
