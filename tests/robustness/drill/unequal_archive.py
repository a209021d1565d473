"""Only one member has the archive's key and a long retention. This is a seed's last round."""

from __future__ import annotations

import time

from robustness.drill.histories import CHOICE, choose_history, look_up
from robustness.drill.judges import UNEQUAL, Violation
from robustness.drill.site import Site

LONG_RETENTION = "2160h"


def is_archived(site: Site, key: int, key_file: str) -> bool:
    time.sleep(1)
    flag = f"--key-file={key_file}"
    output = look_up(site, key, "newest", flag)
    if CHOICE in output:
        return bool(choose_history(site, output, key, "newest", flag))
    return site.client.acknowledged[key].value in output


def expect_encrypted_write(site: Site, key_file: str) -> int:
    key = site.client.write(site.members[0])
    site.expect(UNEQUAL, f"key {key} is archived", lambda: is_archived(site, key, key_file))
    return key


def unequal_archive(site: Site) -> None:
    """A member with weaker settings restarts and leads. Older releases follow only their own."""
    if len(site.members) < 2 or not site.runs_ours(*site.members):
        return
    strict, weak = site.chance.sample(site.members, 2)
    site.note(f"only {strict.name} gets the archive's key, and {weak.name} keeps no old files")
    key_file = site.cluster.work / "archive.key"
    strict.run("age-keygen", "-o", key_file)
    site.give_to_service(key_file)
    strict.configure(ARCHIVE_KEY_FILE=str(key_file), ARCHIVE_KEEP=LONG_RETENTION)
    site.restart(strict)
    expect_encrypted_write(site, str(key_file))
    weak.configure(ARCHIVE_KEEP="0s", LEADER_PRIORITY="3")
    site.restart(weak)
    site.cluster.make_leader(weak)
    site.work()
    key = expect_encrypted_write(site, str(key_file))
    if is_archived(site, key, ""):
        raise Violation(UNEQUAL, f"key {key} is archived without encryption")
    report = site.execute(weak, "etcdctl", "doctor", "--interval=1s", "-w", "json")[1]
    for finding in ("--archive-key-file is missing", f"--archive-keep={LONG_RETENTION}"):
        if finding not in report:
            raise Violation(UNEQUAL, f"the doctor does not say '{finding}'")
    site.count("rounds with unequal archive settings")
