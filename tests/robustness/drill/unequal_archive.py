"""Only one member has the archive's key, and then none. This is a seed's last round."""

from __future__ import annotations

import time
from pathlib import Path

from harness.host import Host

from robustness.drill.histories import CHOICE, choose_history, look_up
from robustness.drill.judges import MAJORITY, UNEQUAL, Violation
from robustness.drill.site import Site

LONG_RETENTION = "2160h"
NO_KEY = "the archive is encrypted, but this member has no key"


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


def lead_with_weaker_settings(site: Site, weak: Host, key_file: str) -> None:
    site.note(f"{weak.name} leads without the key, and keeps no old files")
    weak.configure(ARCHIVE_KEEP="0s", LEADER_PRIORITY="3")
    site.restart(weak)
    site.cluster.make_leader(weak)
    site.work()
    key = expect_encrypted_write(site, key_file)
    if is_archived(site, key, ""):
        raise Violation(UNEQUAL, f"key {key} is archived without encryption")
    report = site.execute(weak, "etcdctl", "doctor", "--interval=1s", "-w", "json")[1]
    for finding in ("--archive-key-file is missing", f"--archive-keep={LONG_RETENTION}"):
        if finding not in report:
            raise Violation(UNEQUAL, f"the doctor does not say '{finding}'")
    site.count("rounds with unequal archive settings")


def archived_files(site: Site) -> set[Path]:
    return {*Path(site.cluster.settings["ARCHIVE_TO"]).rglob("*")}


def lose_the_key(site: Site, holder: Host, key_file: str) -> None:
    """All members restart without the key, until one of them gets it back."""
    site.expect(
        UNEQUAL,
        "the archive has an encrypted full copy",
        lambda: any(file.name == "base.json.age" for file in archived_files(site)),
    )
    site.note("all members restart without the archive's key")
    for host in site.members:
        site.chance.choice((host.crash, host.stop))()
    files = archived_files(site)
    holder.configure(ARCHIVE_KEY_FILE=None, ARCHIVE_KEEP="0s")
    refusals = sum(host.count_lines(NO_KEY) for host in site.members)
    for host in site.members:
        host.start()
    site.expect(MAJORITY, "all serve without the archive's key", site.is_whole)
    site.work()
    site.expect(
        UNEQUAL,
        "a member refuses to write the archive without its key",
        lambda: sum(host.count_lines(NO_KEY) for host in site.members) > refusals,
    )
    missed = site.client.write(site.members[0])
    site.work()
    if changed := archived_files(site) ^ files:
        raise Violation(UNEQUAL, f"a member without the key has changed {min(changed)}")
    finder = site.chance.choice(site.members)
    site.note(f"{finder.name} gets the key back")
    finder.configure(ARCHIVE_KEY_FILE=key_file)
    site.restart(finder)
    site.expect(UNEQUAL, f"key {missed} is archived", lambda: is_archived(site, missed, key_file))
    site.count("rounds with a lost key")


def unequal_archive(site: Site) -> None:
    """Older releases follow only their own settings."""
    if not site.runs_ours(*site.members):
        return
    strict, *others = site.chance.sample(site.members, len(site.members))
    site.note(f"only {strict.name} gets the archive's key")
    key_file = site.cluster.work / "archive.key"
    strict.run("age-keygen", "-o", key_file)
    site.give_to_service(key_file)
    strict.configure(ARCHIVE_KEY_FILE=str(key_file), ARCHIVE_KEEP=LONG_RETENTION)
    site.restart(strict)
    expect_encrypted_write(site, str(key_file))
    if others:
        lead_with_weaker_settings(site, others[0], str(key_file))
    lose_the_key(site, strict, str(key_file))
