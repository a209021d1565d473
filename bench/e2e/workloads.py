"""The group `workloads` of bench/e2e/run: single kinds of work through Go's client, on one member.

tests/compat/cmd/workloads has the clients. Each workload finds the data that the earlier ones left.
"""

from __future__ import annotations

import argparse
import json
import subprocess
from pathlib import Path
from typing import Any

CLIENTS = Path(__file__).resolve().parents[2] / "build/reference/workloads"


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument(
        "--workloads",
        default="resume,deletion,hash,far-puts,txns",
        help="of the group `workloads`; resume-far has ten times the history",
    )


def workloads_group(server: Any, options: argparse.Namespace) -> dict[str, float]:
    command = [str(CLIENTS), f"-endpoint={server.endpoint}", *options.workloads.split(",")]
    return dict(json.loads(subprocess.run(command, stdout=subprocess.PIPE, check=True).stdout))
