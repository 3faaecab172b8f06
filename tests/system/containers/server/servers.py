"""Debian servers with a real systemd, apt and pip, as containers of the private engine.

A server installs its packages from `.tools/server`, and can reach only the engine's network. It is not privileged:
`/proc/sys` and `/sys` are read-only, it has none of the machine's devices, and it cannot set the clock.
"""

import json
import tempfile
from contextlib import contextmanager
from pathlib import Path
from shlex import quote

from tests.support.releases import HAND_BUILT
from tests.support.tools import downloaded
from tests.system.containers.engine import wait_until

HERE = Path(__file__).parent
DEBIAN_12, DEBIAN_13 = "bookworm", "trixie"
HOST = "hooks.localhost"  # Caddy uses its internal certificate authority for this name.
TEAM_ADDRESS = "172.17.0.1"  # The test's own address on the engine's network.
HOME = "/root"  # On the server.
CLONE = f"{HOME}/relay"
INSTALL = "ops/server/install"
RESTORE = "ops/server/restore"
SETTINGS = "/etc/relay/relay.env"
ROOT_CERTIFICATE = "/var/lib/caddy/.local/share/caddy/pki/authorities/local/root.crt"
BOOT_OPTIONS = (
    "--cap-add=SYS_ADMIN",  # systemd builds each service's sandbox from mounts.
    "--cap-add=NET_ADMIN",  # Caddy's unit asks for it.
    "--cap-add=SYS_PTRACE",  # Root can see which process has a port.
    "--cgroupns=private",
    "--env=container=docker",
    "--shm-size=1g",
    "--stop-signal=SIGRTMIN+3",
    "--tmpfs=/run:mode=755",
    f"--add-host={HOST}:127.0.0.1",
)


def _mirror_option():
    return f"--volume={downloaded('server').resolve()}:/mirror:ro"


def count_warnings(result):
    """Count the installer's warnings, apart from the one that every development version gets."""
    return result.stderr.count("Warning:") - result.stderr.count("Warning: This is a development version")


def server_image(engine, release):
    """Return the name of the release's image, which the first call builds."""
    image = f"server-{release}"
    if not engine.names("image", image):
        builder = engine.new_name()
        load = 'tar --create --directory "$1" . | docker import - "$2"'
        engine.run("bash", "-o", "pipefail", "-c", load, "bash", downloaded("server") / release / "root", builder)
        script = (HERE / "bootstrap.sh").read_text()
        engine.docker("run", f"--name={builder}", _mirror_option(), builder, "sh", "-ec", script, "sh", release)
        engine.docker("commit", builder, image)
        engine.docker("rm", builder)
    return image


class Server:
    """One server. `variables` are exported in root's shell."""

    def __init__(self, engine, name):
        self.engine = engine
        self.name = name
        self.variables = {}

    def boot(self, image, *extra_options):
        script = (HERE / "boot.sh").read_text()
        options = ("--detach", f"--name={self.name}", f"--workdir={CLONE}", _mirror_option(), *BOOT_OPTIONS)
        self.engine.docker("run", *options, *extra_options, image, "sh", "-ec", script)
        self.wait_for_systemd()

    def reboot(self):
        self.engine.docker("restart", "--time=300", self.name)
        self.wait_for_systemd()

    def wait_for_systemd(self):
        def has_started():
            assert self.engine.inspect(self.name)["State"]["Running"], self.engine.logs(self.name)
            return self.run("systemctl is-system-running", check=False).stdout.strip() in {"running", "degraded"}

        wait_until("systemd has started", has_started)

    def copy_clone(self, clone, release=HAND_BUILT):
        """Give root a clone with the tags `current`, which is checked out, and the release's version."""
        tags = (f"{clone.current}:refs/tags/current", f"{release.commit}:refs/tags/{release.version}")
        with tempfile.TemporaryDirectory() as directory:
            clone.git("init", directory)
            clone.git("-C", directory, "fetch", "--depth=1", clone.directory, *tags)
            self.engine.docker("cp", f"{directory}/.git", f"{self.name}:{CLONE}")
        self.run("git checkout --force current")

    def run(self, script, check=True):
        """Run a script as root, in the clone. It stops at the first command that fails."""
        exported = [f"--env={name}={value}" for name, value in self.variables.items()]
        return self.engine.run(
            "docker", "exec", *exported, self.name, "bash", "-eo", "pipefail", "-c", script, check=check
        )

    def output(self, script):
        return self.run(script).stdout.strip()

    def json(self, script):
        return json.loads(self.output(script))

    def append(self, path, text):
        self.run(f"printf '%s\\n' {quote(text)} >> {path}")

    def address(self):
        return self.engine.inspect(self.name)["NetworkSettings"]["IPAddress"]

    def install(self, arguments="", exit_code=0):
        result = self.run(f"{INSTALL} {arguments}", check=False)
        assert result.returncode == exit_code, result.stdout + result.stderr
        return result

    def wait_until_ready(self):
        command = f"curl --fail --max-time 60 --cacert {ROOT_CERTIFICATE} https://{HOST}/readyz"
        wait_until("Relay is ready behind Caddy", lambda: self.run(command, check=False).returncode == 0)

    def invocation(self, unit):
        """Return an ID that changes whenever the unit starts."""
        return self.output(f"systemctl is-active --quiet {unit}; systemctl show {unit} -P InvocationID")

    def service_variables(self):
        """Return the environment of the running Relay."""
        entries = self.output("cat /proc/$(systemctl show relay -P MainPID)/environ").split("\0")
        return dict(entry.split("=", 1) for entry in entries if entry)

    def active_code(self):
        return self.output("readlink -e /opt/relay")

    def upgrade_backups(self):
        return sorted(self.output("find /var/backups/relay -path '*/upgrades/*' -type f").split())

    def key_names(self):
        return {key["name"] for key in self.json("relay keys list")}

    def snapshot(self):
        """Describe the installed files and the running services, to show that a command changes nothing."""
        files = self.output("find /etc /opt /usr/local /var/lib/dpkg ! -type d -printf '%p %s %C@\\n'")
        return {*files.splitlines(), self.output("systemctl show relay caddy -P InvocationID")}


@contextmanager
def new_server(engine, release, clone, old_relay=HAND_BUILT):
    """Yield a server that has only Debian, Python and a copy of the clone."""
    server = Server(engine, engine.new_name())
    try:
        server.boot(server_image(engine, release))
        server.copy_clone(clone, old_relay)
        yield server
    finally:
        print(server.run("journalctl --lines 200", check=False).stdout)  # noqa: T201 - pytest shows it after a failure
        engine.remove(server.name)
