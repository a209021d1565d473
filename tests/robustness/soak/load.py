"""Repeats each activity in a thread of its own, and counts how it went."""

from __future__ import annotations

import random
import threading
import traceback
from collections import Counter
from collections.abc import Callable

from harness.system import NoAnswer

from robustness.soak.site import Violation

MAX_FIRST_PAUSE_S = 20  # Even a soak of one minute tries every activity.
RETRY_PAUSE_S = 3


class Load:
    def __init__(self) -> None:
        self.is_over = threading.Event()
        self.threads: list[threading.Thread] = []
        self.failures: list[str] = []
        self.successes: Counter[str] = Counter()
        self.errors: Counter[str] = Counter()
        self.last_errors: dict[str, str] = {}

    def add(self, name: str, activity: Callable[[], None], pause_s: float) -> None:
        self.successes[name] = 0
        self.threads.append(threading.Thread(target=self.loop, args=(name, activity, pause_s)))
        self.threads[-1].start()

    def loop(self, name: str, activity: Callable[[], None], pause_s: float) -> None:
        """NoAnswer is normal while a member restarts. Any other error ends the soak."""
        next_pause_s = random.uniform(0, min(pause_s, MAX_FIRST_PAUSE_S))
        while not self.is_over.wait(next_pause_s):
            try:
                activity()
                self.successes[name] += 1
                next_pause_s = pause_s
            except NoAnswer as error:
                self.errors[name] += 1
                self.last_errors[name] = str(error)
                next_pause_s = RETRY_PAUSE_S
            except Exception as error:  # noqa: BLE001
                is_verdict = isinstance(error, Violation)
                self.failures.append(str(error) if is_verdict else traceback.format_exc())
                self.is_over.set()

    def stop(self) -> None:
        self.is_over.set()
        for thread in self.threads:
            thread.join()

    def check(self) -> None:
        """An activity that never succeeds would leave its feature untested."""
        if self.failures:
            raise Violation(self.failures[0])
        for name, count in self.successes.items():
            if count == 0:
                raise Violation(f"{name} has never succeeded: {self.last_errors.get(name)}")

    def summary(self) -> str:
        counts = [f"{name} {n} ({self.errors[name]})" for name, n in self.successes.items()]
        return "successes (errors): " + ", ".join(counts)
