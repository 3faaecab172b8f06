"""Run the services of ``docker-compose.yml`` as local processes.

Commands, environments, health checks and the database's init script come from the real files. Only container-specific
values are replaced: hostnames, ports, directories, and the receivers' network, which becomes loopback.
"""

from __future__ import annotations

import asyncio
import os
import re
import subprocess
from collections.abc import Mapping, Sequence
from typing import Any
from urllib.parse import urlsplit

from relay.embedded.programs import find_programs
from tests.docs.tree import ROOT
from tests.support.containers import PROGRAMS, compose, dockerfile
from tests.support.installation import LOOPBACK, Installation, Service, eventually, free_port

HEALTHY_SECONDS = 60.0
COMMAND_SECONDS = 60.0
PORTS = ("8080", "9091", "9099")
PASSWORD = {"POSTGRES_RELAY_PASSWORD": "a/b@c:d#e?f%g h"}
"""A password that would break a URL."""


def create_role(superuser_dsn: str) -> None:
    """Create Relay's role and database with the mounted init script. Raises `AssertionError`."""
    postgres = compose(**PASSWORD)["services"]["postgres"]
    (script,) = (mount["source"] for mount in postgres["volumes"] if mount["target"].endswith(".sql"))
    args = ["--no-psqlrc", "--set=ON_ERROR_STOP=1", f"--file={script}", superuser_dsn]
    result = _run([find_programs().path("psql"), *args], postgres["environment"])
    assert result.returncode == 0, result.stderr


def is_ready(port: int) -> bool:
    """Return whether the database's health check passes for the server on this port."""
    program, *args = compose()["services"]["postgres"]["healthcheck"]["test"][1:]
    return _run([find_programs().path(program), *args], {"PGPORT": str(port)}).returncode == 0


def _run(
    command: Sequence[str], environment: Mapping[str, str], directory: str | None = None
) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        command,
        env={"PATH": os.defpath, **environment},
        cwd=directory,
        capture_output=True,
        text=True,
        timeout=COMMAND_SECONDS,
        check=False,
    )


class ComposeStack:
    """The Compose services as local processes. `postgres` is the DSN that replaces the database service.

    Without `directories`, the containers' paths are kept.
    """

    def __init__(self, installation: Installation, postgres: str, *, directories: bool = True) -> None:
        self.installation = installation
        self.services: dict[str, Any] = compose(**PASSWORD)["services"]
        self._stages = dockerfile()
        directory = installation.directory
        self.keys = directory / "keys"
        self.keys.mkdir()
        self.ports = {port: str(free_port()) for port in PORTS} | {"5432": str(urlsplit(postgres).port)}
        self._directories = directories
        paths = [
            (r"/opt/relay/healthy\.py", str(ROOT / "ops" / "docker" / "healthy.py")),
            (r"(?<![\w/])/keys(?=/)", str(directory / "keys")),
        ]
        self._replacements = [
            *(paths if directories else []),
            (r"(?<=[@/])(?:postgres|gateway|dispatcher|testkit)(?=:)", LOOPBACK),
            (re.escape(self.services["gateway"]["environment"]["RELAY_EGRESS_ALLOW_CIDRS"]), f"{LOOPBACK}/32"),
            *((rf"(?<![\w.]){port}(?!\w)", local_port) for port, local_port in self.ports.items()),
        ]

    def read_key_file(self, name: str) -> str:
        """Return the contents of a file in the keys volume."""
        return (self.keys / name).read_text().strip()

    def localize(self, text: str, mounts: Sequence[Mapping[str, str]] = ()) -> str:
        """Replace container hostnames, ports and directories with local ones."""
        for mount in mounts:
            if self._directories and mount["type"] == "bind" and text == mount["target"]:
                return mount["source"]
        for pattern, replacement in self._replacements:
            text = re.sub(pattern, replacement, text)
        return text

    def declared_environment(self, name: str) -> dict[str, str]:
        """Return the variables that the Dockerfile and Compose give a service."""
        stage = self._stages[self.services[name]["build"]["target"]]
        declared = {**stage.environment, **(self.services[name].get("environment") or {})}
        declared["RELAY_URL"] = "http://127.0.0.1:8080"  # Name the default, so that its port is replaced.
        return {key: self.localize(text) for key, text in declared.items()}

    def environment(self, name: str) -> dict[str, str]:
        """Return the environment of a service's process."""
        overrides = {"PATH": f"{PROGRAMS}:{os.defpath}", "HOME": str(self.installation.directory)}
        overrides["TMPDIR"] = str(self.installation.directory)
        return self.declared_environment(name) | overrides

    def command(self, name: str) -> list[str]:
        """Return a service's command line."""
        service = self.services[name]
        stage = self._stages[service["build"]["target"]]
        entrypoint = service["entrypoint"] or stage.entrypoint
        command = service["command"] if service["command"] is not None else stage.command
        return [self.localize(word, service.get("volumes", ())) for word in (*entrypoint, *command)]

    def health(self, name: str) -> list[str]:
        """Return the command line of a service's health check."""
        service = self.services[name]
        test = service.get("healthcheck", {}).get("test", [None, *self._stages[service["build"]["target"]].health])
        return [self.localize(word) for word in test[1:]]

    def run(self, command: Sequence[str], name: str) -> subprocess.CompletedProcess[str]:
        """Run a command to completion in a service's environment."""
        program = str(PROGRAMS / command[0])
        return _run([program, *command[1:]], self.environment(name), str(self.installation.directory))

    async def complete(self, name: str) -> str:
        """Run a one-shot service, and return its output."""
        result = await asyncio.to_thread(self.run, self.command(name), name)
        assert result.returncode == 0, result.stderr
        return result.stdout + result.stderr

    def start(self, name: str) -> Service:
        """Start a long-running service."""
        program, *args = self.command(name)
        assert program == "relay"
        log = self.installation.directory / f"{name}.log"
        service = Service(name, tuple(args), self.environment(name), log)
        self.installation.services.append(service)
        service.start()
        return service

    async def wait_until_healthy(self, name: str) -> None:
        """Wait until the service's health check passes."""

        async def is_healthy() -> bool:
            return (await asyncio.to_thread(self.run, self.health(name), name)).returncode == 0

        await eventually(is_healthy, HEALTHY_SECONDS, f"{name} is healthy")
