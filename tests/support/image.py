"""Build the Dockerfile and run its image with buildah's chroot isolation, which needs root but no container engine.

Each command gets its own mount, PID and IPC namespaces and Docker's 64 MB `/dev/shm`. It shares the tests' network.
"""

import json
import os
import signal
import subprocess
from pathlib import Path

from tests.docs.tree import ROOT
from tests.support.installation import Service
from tests.support.processes import children
from tests.support.tools import downloaded, unpacked_program

TIMEOUT_SECONDS = 600.0
USER = 10001
NAMESPACES = ("unshare", "--mount", "--ipc", "--pid", "--mount-proc", "--kill-child")
PRIVATE_MOUNTS = """
mount -t tmpfs -o size=64m shm /dev/shm
# Keep the caches of buildah and ldconfig off the machine.
mount -t tmpfs caches /var/cache
mount -t tmpfs caches /var/lib
# buildah starts copies of itself without LD_LIBRARY_PATH.
test -f "$HOME/ld.so.cache" || /sbin/ldconfig -X -C "$HOME/ld.so.cache" $(echo "$LD_LIBRARY_PATH" | tr : ' ')
mount --bind "$HOME/ld.so.cache" /etc/ld.so.cache
"$@"
"""


class Image:
    """The Dockerfile's default image, built in `directory`."""

    def __init__(self, directory):
        tools = downloaded("buildah")
        buildah = unpacked_program("usr/bin/buildah", "buildah")
        self._environment = {
            "PATH": "/usr/bin:/bin",
            "HOME": str(directory),
            "TMPDIR": str(directory),
            "BUILDAH_ISOLATION": "chroot",
            **buildah.environment,
        }
        storage = (f"--root={directory}/store", f"--runroot={directory}/run", "--storage-driver=vfs")
        self._buildah = (*NAMESPACES, "sh", "-ec", PRIVATE_MOUNTS, "sh", str(buildah.path), *storage)
        (directory / "policy.json").write_text(json.dumps({"default": [{"type": "insecureAcceptAnything"}]}))
        policy = f"--signature-policy={directory}/policy.json"
        base = self._call("from", policy, "scratch")
        self._call("add", base, tools / "base", "/")
        variables = ("PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "PIP_NO_INDEX=1", "PIP_FIND_LINKS=/wheels")
        self._call("config", *(f"--env={each}" for each in variables), base)
        self._call("commit", policy, "--rm", base, "base")
        options = ("--format=docker", "--build-arg=PYTHON=localhost/base", f"-v={downloaded('wheels')}:/wheels:ro")
        self._call("bud", policy, "--pull-never", *options, "--tag=relay", ROOT)
        self._container = self._call("from", policy, "--pull-never", "localhost/relay")
        config = json.loads(self._call("inspect", self._container))["Docker"]["config"]
        self.entrypoint, self.command = config["Entrypoint"], config["Cmd"]
        self.health = config["Healthcheck"]["Test"][1:]

    def run(self, command, environment, *options):
        """Run a command to completion. `options` are those of `buildah run`."""
        return self._run(*self._arguments(command, environment, options))

    def start(self, installation, command, environment, *options):
        """Start a container that `installation` stops at the end of the test."""
        program, *args = (*self._buildah, *self._arguments(command, environment, options))
        name = f"container-{len(installation.services)}"
        log = installation.directory / f"{name}.log"
        service = Service(name, tuple(args), self._environment, log, program=Path(program))
        installation.services.append(service)
        service.start()
        return service

    def _arguments(self, command, environment, options):
        variables = (f"--env={name}={text}" for name, text in environment.items())
        return ("run", *options, *variables, self._container, "--", *command)

    def _run(self, *args):
        return subprocess.run(
            [*self._buildah, *args],
            env=self._environment,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=TIMEOUT_SECONDS,
            check=False,
        )

    def _call(self, *args):
        result = self._run(*args)
        assert result.returncode == 0, result.stdout + result.stderr
        return result.stdout.strip()


def stop(container):
    """Send SIGTERM to the container's main process, as `docker stop` does, and return its exit status."""
    pid = container.pid
    while Path(f"/proc/{pid}/comm").read_text().strip() != "relay":
        (pid,) = children(pid)
    os.kill(pid, signal.SIGTERM)
    return container.wait()


def new_volume(directory):
    """Create a directory like a new named volume, which takes the owner and mode of its mount point."""
    directory.mkdir(mode=0o700, exist_ok=True)
    os.chown(directory, USER, USER)
    return directory
