"""A stand-in for the server on which a reader follows the manual's blocks.

Relay, Caddy, nginx and Prometheus are real. Paths and ports are replaced, every command runs as the test's user, and
`Machine` takes the place of systemd and of `ops/server/install`, which must never run on the host.
"""

import asyncio
import os
import re
import shlex
import shutil
import sys
from contextlib import AsyncExitStack, asynccontextmanager
from pathlib import Path

import httpx

from relay.portability.tls import client_context
from tests.docs.tree import ROOT
from tests.support import systemd_units
from tests.support.doc_blocks import RUN, SHELL, blocks
from tests.support.installation import START_SECONDS, Service, free_port
from tests.support.servers.caddy import ROOT_CERTIFICATE, running_caddy
from tests.support.servers.nginx import MAIN, running_nginx, wait_for_port
from tests.support.tools import downloaded, find_program

INSTALLER = "ops/server/install"
BLOCK_SECONDS = 300
TEAM, OUTSIDER = "127.0.0.1", "127.0.0.2"

# A block's output goes to a file, so `systemctl` talks to the test on descriptors of its own.
PRELUDE = b"""
set -euo pipefail
exec 3>&1 4<&0
trap 'echo failed >&3; jobs -p | xargs -r kill' EXIT
systemctl() { echo "$*" >&3; read -r <&4; }
"""
INSTALLERS_RESULT = """
python3 -m venv /opt/relay
/opt/relay/bin/pip install .
ln -s /opt/relay/bin/relay /usr/local/bin/
relay admin ops-files /opt/relay/ops
mkdir /etc/relay
echo RELAY_PUBLIC_URL=https://{host} > /etc/relay/relay.env
cp /opt/relay/ops/systemd/relay.service /etc/systemd/system/
sed 's|hooks.example.com|{host}|; s|203.0.113.0/24|{team}|' /opt/relay/ops/caddy/Caddyfile > /etc/caddy/Caddyfile
systemctl start relay caddy
export RELAY_API_KEY=$(RELAY_DATA_DIR=/var/lib/relay relay keys create --local --scope operator | jq -r .secret)
"""


def shell_blocks(page):
    return [found.text for found in blocks(ROOT / page) if (found.language, found.mark) == (SHELL, RUN)]


class Machine:
    """One shell, a directory in place of `/`, and the services that the shell starts.

    `replacements` are applied to every block. `settings` are given to every service, below those of `relay.env`.
    """

    def __init__(self, installation, stack):
        self.root = installation.directory
        self.ports = {port: free_port() for port in (443, 8079, 8080, 9090, 9091, 9093, 9099)}
        self.host = f"127.0.0.1:{self.ports[443]}"
        self.ca_file = self.root / "etc/caddy" / ROOT_CERTIFICATE
        self.replacements = {
            "listen 443": f"listen {self.host}",
            INSTALLER: "systemctl restart relay",
            "python3.15": "python3",
        }
        self.settings = {"RELAY_METRICS_BIND": "127.0.0.1:0"}
        self._installation = installation
        self._stack = stack
        self._services = {}
        self._shell = None
        self._environment = {
            "PATH": os.pathsep.join(
                [f"{self.root}/usr/local/bin", str(Path(sys.executable).parent), os.environ["PATH"]]
            ),
            "HOME": str(self.root),
            "CURL_CA_BUNDLE": str(self.ca_file),
            "PIP_NO_INDEX": "1",
            "PIP_COMPILE": "0",
            "PIP_FIND_LINKS": str(downloaded("wheels")),
            "RELAY_URL": f"http://127.0.0.1:{self.ports[8080]}",
            "RELAY_BIND": f"127.0.0.1:{self.ports[8080]}",
            "RELAY_TESTKIT_BIND": f"127.0.0.1:{self.ports[9099]}",
        }

    async def boot(self):
        for directory in ("etc/systemd/system", "etc/caddy", "etc/nginx/conf.d", "etc/prometheus", "usr/local/bin"):
            (self.root / directory).mkdir(parents=True)
        (self.root / "etc/nginx/nginx.conf").write_text(MAIN)
        self._shell = await self._spawn("bash", stdin=asyncio.subprocess.PIPE, stdout=asyncio.subprocess.PIPE)
        self._shell.stdin.write(PRELUDE)

    async def set_up(self, on_call):
        """Build the server that "Set up a server" leaves, with the operator's key in the shell."""
        await self.run(INSTALLERS_RESULT.format(host=self.host, team=TEAM))
        await self.run(f"relay notices add {on_call}")

    async def run(self, script):
        """Run a block in the shell, and return its output."""
        text = self._relocate(f"{script}\n")
        for old, new in self.replacements.items():
            text = text.replace(old, new)
        (self.root / "block.sh").write_text(text)
        self._shell.stdin.write(b". ./block.sh < /dev/null > output; echo done $?\n")
        async with asyncio.timeout(BLOCK_SECONDS):
            while (words := (await self._shell.stdout.readline()).decode().split()) != ["done", "0"]:
                assert words[:1] not in ([], ["failed"], ["done"]), text
                await self._systemctl(*words)
                self._shell.stdin.write(b"\n")
        return (self.root / "output").read_text().strip()

    def client(self, address, prefix=""):
        """Return a client of the proxy that connects from this address."""
        trust = client_context(cafile=self.ca_file)
        transport = httpx.AsyncHTTPTransport(verify=trust, local_address=address)
        return httpx.AsyncClient(base_url=f"https://{self.host}{prefix}", transport=transport, timeout=START_SECONDS)

    def _relocate(self, text):
        text = re.sub(r"(?<=[:=])(8079|8080|909\d)\b", lambda port: str(self.ports[int(port[0])]), text)
        return re.sub(r"(?<![\w/])/(etc|opt|run|usr/local|var)/", lambda path: f"{self.root}{path[0]}", text)

    async def _systemctl(self, verb, *arguments):
        for name in arguments:
            if name in self._services and verb in ("stop", "restart"):
                assert self._services.pop(name).stop() == 0
            if name != "--now" and verb != "stop":
                await self._start(name)

    async def _start(self, name):
        if name == "caddy":
            caddyfile = self.root / "etc/caddy/Caddyfile"
            caddyfile.write_text(self._relocate(caddyfile.read_text()))
            await self._stack.enter_async_context(running_caddy(caddyfile.parent, f"https://{self.host}"))
        elif name == "nginx":
            await self._stack.enter_async_context(running_nginx(self.root / "etc/nginx", self.ports[443]))
        elif name == "prometheus":
            address = f"--web.listen-address=127.0.0.1:{self.ports[9090]}"
            await self._spawn(find_program(name).path, "--config.file=etc/prometheus/prometheus.yml", address)
            await wait_for_port(self.ports[9090])
        elif name.startswith(systemd_units.CATCH_UP):
            await self._catch_up(name.removeprefix(systemd_units.CATCH_UP).removesuffix(".timer"))
        else:
            if name != systemd_units.SINGLE:
                assert self._start_unit("relay-migrate").wait() == 0
            assert self._start_unit(name).started

    def _unit_environment(self, name, credentials, instance=""):
        assert (self.root / f"etc/systemd/system/{name}.service").is_file()
        environment = self._environment | self.settings
        for key, value in systemd_units.environment(name, credentials).items():
            environment[key] = self._relocate(value)
        for path in systemd_units.unit(name)["EnvironmentFile"]:
            file = Path(self._relocate(path.removeprefix("-").replace("%i", instance)))
            environment |= dict(line.split("=", 1) for line in file.read_text().splitlines())
        return environment

    def _start_unit(self, name):
        environment = self._unit_environment(name, self.root / "etc/relay")
        log, program = self.root / f"{name}.log", self.root / "opt/relay/bin/relay"
        service = self._services[name] = Service(name, systemd_units.command(name), environment, log, program=program)
        self._installation.services.append(service)
        service.start()
        return service

    async def _catch_up(self, instance):
        """Run the timer's service once. Unlike systemd, require the heartbeat to succeed too."""
        assert (self.root / f"etc/systemd/system/{systemd_units.CATCH_UP}.timer").is_file()
        unit, credentials = systemd_units.unit(systemd_units.CATCH_UP), self.root / "credentials"
        credentials.mkdir()
        for line in unit["LoadCredential"]:
            name, _, path = line.partition(":")
            (credentials / name).symlink_to(self._relocate(path.replace("%i", instance)))
        environment = self._unit_environment(systemd_units.CATCH_UP, credentials, instance)
        for line in unit["ExecStart"]:
            command = self._relocate(line.removeprefix("-")).replace("%d", str(credentials))
            arguments = shlex.split(command.replace("$ARGUMENTS", environment["ARGUMENTS"]))
            process = await asyncio.create_subprocess_exec(*arguments, env=environment)
            assert await process.wait() == 0, line

    async def _spawn(self, *command, **pipes):
        process = await asyncio.create_subprocess_exec(*command, cwd=self.root, env=self._environment, **pipes)

        async def stop():
            if process.returncode is None:
                process.terminate()
            await asyncio.wait_for(process.communicate(), START_SECONDS)  # Unlike `wait`, this closes the pipes.

        self._stack.push_async_callback(stop)
        return process


@asynccontextmanager
async def new_machine(installation, clone):
    """Yield a server that has only a copy of the clone."""
    async with AsyncExitStack() as stack:
        machine = Machine(installation, stack)
        shutil.copytree(clone, machine.root, symlinks=True, dirs_exist_ok=True)
        (machine.root / INSTALLER).unlink(missing_ok=True)
        await machine.boot()
        yield machine
