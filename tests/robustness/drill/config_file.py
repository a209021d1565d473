"""Hands the settings of a host to its member in a --config-file."""

from __future__ import annotations

import json
import subprocess
from pathlib import Path

from harness.host import Host

TLS_SETTINGS = ("cert-file", "key-file", "trusted-ca-file", "client-cert-auth")


def write_config_file(host: Host) -> Path:
    lines: list[str] = []
    sections: dict[str, list[str]] = {}
    for variable, text in host.settings().items():
        name = variable.lower().replace("_", "-")
        value = text if text.isdigit() or text == "true" else json.dumps(text)
        if name.removeprefix("peer-") in TLS_SETTINGS:
            port = "peer" if name.startswith("peer-") else "client"
            sections.setdefault(port, []).append(f"  {name.removeprefix('peer-')}: {value}")
        else:
            lines.append(f"{name}: [{text}]" if name == "log-outputs" else f"{name}: {value}")
    for port, section in sections.items():
        lines += [f"{port}-transport-security:", *section]
    draft = host.root / "etcd.yaml.new"
    draft.write_text("\n".join([*lines, ""]))
    return draft.replace(host.root / "etcd.yaml")


def use_config_file(host: Host, program: Path) -> None:
    """Writes the file before each start of this program. Other programs get the variables."""

    def spawn() -> subprocess.Popen[bytes]:
        is_used = host.program == program
        host.flags = ["--config-file", str(write_config_file(host))] if is_used else []
        return host.spawn()

    host.service.spawn = spawn
