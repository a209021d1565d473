"""Sets up namespaces and a control plane, and runs the scenes. tests/release/chart/run calls it."""

from __future__ import annotations

import argparse
import os
import shutil
import subprocess
import sys
import tempfile
import traceback
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from container import make_bridge, shell
from harness.certificates import identity, make_certificate
from harness.control_plane import ControlPlane
from helm_tools import (
    CHART,
    RELEASED,
    ROOT,
    provide,
    unpack_released_chart,
)
from kubelet import Kubelet
from release import Release, read_manual
from scenes import SCENES

LOGS = ROOT / "build/chart"
GO_ETCD = ROOT / "build/reference"
SCENES_AT_ONCE = 4
CONTROLLERS = "statefulset garbage-collector persistentvolumeclaim-protection serviceaccount"


def copy_image(programs: Path, name: str) -> Path:
    folder = Path("images", name).resolve()
    folder.mkdir(parents=True)
    for program in ("etcd", "etcdctl", "etcdutl"):
        shutil.copy(programs / program, folder)
    return folder


def prepare_host(work: Path) -> None:
    """Changes only the mounts and the network of this process's namespaces."""
    shell(f"mount -t tmpfs -o mode=755 tmpfs {work}")
    os.chdir(work)
    shell(f"""mkdir etc etc.work; for folder in /run /mnt /var; do mount -t tmpfs tmpfs $folder; done
              mount -t overlay -o lowerdir=/etc,upperdir={work}/etc,workdir={work}/etc.work etc /etc""")
    make_bridge()
    last = unpack_released_chart(work, RELEASED)
    assert last, "this clone lacks the commit of the last release"
    shell(f"helm package {CHART} --version 1.4.0 --app-version 1.4.0 >/dev/null")
    shell(f"helm package {last} -d . --version 0.0.0 --app-version 0.0.0 >/dev/null")
    shell("mv etcdpp-0.0.0.tgz etcdpp-released.tgz")


def play(kubelet: Kubelet, scene: str) -> set[tuple[str, int]] | None:
    """Returns the blocks of the manual that the scene has run, or None if it fails."""
    release = Release(kubelet, scene)
    try:
        SCENES[scene](release)
    except (AssertionError, subprocess.SubprocessError):
        print(f"{scene}: FAILED\n{traceback.format_exc()}", flush=True)
        return None
    finally:
        release.writer.is_paused = True
        release.attempt("kubectl delete statefulset --all")
    return release.typed


def run_scenes(options: argparse.Namespace) -> bool:
    prepare_host(options.work)
    programs = copy_image(options.bin, "new")
    images = {
        ":v0.0.0": copy_image(options.old_bin, "old") if options.old_bin else programs,
        "/etcd:": copy_image(GO_ETCD, "go") if GO_ETCD.exists() else programs,
        "": programs,
    }
    os.environ["REAL_KUBECTL"] = str(shutil.which("kubectl"))
    os.environ["PATH"] = f"{ROOT}/tests/release/chart/bin:{programs}:{os.environ['PATH']}"
    api = ControlPlane(programs, LOGS)
    api.start_controllers(CONTROLLERS, "--leader-elect=false")
    kubelet = Kubelet(api, images)
    # The gateway refuses a common name.
    make_certificate(identity("writer"), "/O=test", "DNS:writer", ca=identity("ca"))
    with ThreadPoolExecutor(SCENES_AT_ONCE) as pool:
        results = list(pool.map(lambda scene: play(kubelet, scene), options.scenes or SCENES))
    failed = results.count(None)
    print(f"chart: {len(results) - failed} scenes passed, {failed} failed; the logs are in {LOGS}")
    if failed or options.scenes:
        return not failed
    missed = set(read_manual()).difference(*filter(None, results))
    if missed:
        print(f"no scene has run these blocks of the manual: {sorted(missed)}")
    return not missed


def main() -> int:
    parser = argparse.ArgumentParser(prog="tests/release/chart/run")
    parser.add_argument("bin", type=lambda text: Path(text).resolve())
    parser.add_argument("--old-bin", type=lambda text: Path(text).resolve())
    parser.add_argument("--work", type=Path, help=argparse.SUPPRESS)
    parser.add_argument("scenes", nargs="*", metavar="SCENE", help=", ".join(SCENES))
    options = parser.parse_intermixed_args()
    if unknown := set(options.scenes) - set(SCENES):
        parser.error(f"there is no scene {', '.join(unknown)}")
    if options.work:
        passed = run_scenes(options)
        sys.stdout.flush()
        os._exit(0 if passed else 1)  # All that still runs ends with the namespaces.
    if os.geteuid() != 0 or not provide("helm") or not provide("kube-apiserver"):
        print("not run: this needs root, and either Helm and Kubernetes or micromamba")
        return 2
    shutil.rmtree(LOGS, ignore_errors=True)
    LOGS.mkdir(parents=True)
    variables = {name: os.environ[name] for name in ("PATH", "HOME", "PYTHONPATH")}
    isolate = ["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
    with tempfile.TemporaryDirectory() as work:
        command = [
            "timeout",
            "-sKILL",
            "3600",
            *isolate,
            sys.executable,
            "-B",
            *sys.argv,
            "--work",
            work,
        ]
        return subprocess.call(command, env=variables)


if __name__ == "__main__":
    sys.exit(main())
