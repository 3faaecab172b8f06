"""The default image on a Docker engine. The commands come from docs/operations/deployment.md."""

import json
import re

import pytest

from relay import __version__
from tests.docs.tree import ROOT, SOURCE, project_files
from tests.support.tools import downloaded
from tests.system.containers.deployments import DEPLOYMENT, Container
from tests.system.containers.engine import USES_OWN_ENGINE, wait_until

pytestmark = [pytest.mark.slow, pytest.mark.timeout(1800)]

USER = 10001
KILLED = 137


@pytest.fixture(scope="module")
def image(engine, awkward_clone):
    name = engine.new_name()
    engine.docker("build", f"--tag={name}", awkward_clone.directory)
    return name


@pytest.fixture
def container(engine, awkward_clone):
    with Container(engine, awkward_clone) as container:
        yield container


def run_once(engine, *arguments):
    return engine.run("docker", "run", "--rm", f"--name={engine.new_name()}", *arguments, check=False)


def run_python(engine, image, program):
    result = run_once(engine, "--entrypoint=python", image, "-I", "-c", program)
    assert result.returncode == 0, result.stderr
    return result.stdout.split()


@pytest.mark.usefixtures("image")
def test_documented_commands_start_a_healthy_container_with_backups(engine, container):
    start, separator, rest = container.recipe(DEPLOYMENT, "docker run -d").partition("docker exec")
    container.shell(start)
    container.wait_until_healthy()
    wait_until("the first backup", lambda: container.exec("find", "/backups", "-name", "relay-*.dump"))

    assert container.shell(separator + rest).startswith(container.key())
    assert container.exec("stat", "--format=%u %a", "/var/lib/relay/api-key") == f"{USER} 600"
    assert "not on a volume" not in engine.logs(container.name)
    engine.docker("stop", container.name)
    assert container.state()["ExitCode"] == 0


def test_stop_just_after_the_start_is_obeyed(image, container):
    container.shell(f"{container.documented_run(image)}\ndocker stop {container.name}")

    assert container.state()["ExitCode"] != KILLED


def test_delivers_and_keeps_its_events_after_a_kill(engine, image, container):
    def deliver():
        engine.docker("exec", "--detach", container.name, "relay", "admin", "testkit")
        receipt = container.send()
        assert container.outcome(receipt) == "delivered"
        return receipt

    container.start(image, "--env=RELAY_ALLOW_PRIVATE_ENDPOINTS=true")
    container.exec("relay", "endpoints", "create", "http://127.0.0.1:9099/ok")
    receipt = deliver()
    second = run_once(engine, f"--volume={container.name}:/var/lib/relay", image)
    assert (second.returncode, "in use" in second.stderr) == (1, True), second.stderr

    container.kill()
    container.start(image, "--env=RELAY_ALLOW_PRIVATE_ENDPOINTS=true")

    assert container.outcome(receipt) == "delivered"
    deliver()


def test_warns_without_a_volume(engine, image, container):
    engine.docker("run", "--detach", f"--name={container.name}", image)

    wait_until("the warning", lambda: "not on a volume" in engine.logs(container.name))


@pytest.mark.parametrize(("owner", "user"), [(0, USER), (USER, 4242)])
def test_wrong_user_gets_a_remedy(engine, image, container, owner, user):
    container.on_volume(image, f"mkdir lost+found; chown {owner}:{owner} .; chmod 755 .")

    result = run_once(engine, f"--volume={container.name}:/var/lib/relay", f"--user={user}", image)

    assert (result.returncode, "chown" in result.stderr, "Traceback" in result.stderr) == (1, True, False), (
        result.stderr
    )


@pytest.mark.parametrize("user", [f"{USER}:2000", "1000620000:2000", "0:0"])
def test_restarts_on_a_volume_with_fs_group(image, container, user):
    kubelet = "mkdir -p lost+found; chgrp -R 2000 .; chmod -R g+rwX .; find . -type d -exec chmod g+s {} +"
    container.on_volume(image, f"chown 0 .; chmod 755 .; {kubelet}")  # Like a new file system.
    container.start(image, f"--user={user}")
    key = container.key()
    container.kill()
    container.on_volume(image, kubelet)

    container.start(image, f"--user={user}")

    assert container.key() == key
    assert container.exec("stat", "--format=%a", "api-key", "secret-keys").split() == ["600", "600"]
    container.exec("relay", "admin", "backup", "relay.dump")


@pytest.mark.skipif(USES_OWN_ENGINE, reason="the other build comes with the private engine's tools")
def test_switches_postgresql_builds_after_a_crash(image, container):
    mount = f"--volume={downloaded('engine').resolve()}/base/opt/postgresql:/opt/postgresql:ro"
    receipts = []
    for programs in ("", "/opt/postgresql/bin", ""):
        container.start(image, mount, f"--env=RELAY_POSTGRES_BIN={programs}")
        assert container.exec("cat", "pg/r1/postmaster.opts").startswith(programs or "/opt/relay")
        receipts.append(container.send())
        for receipt in receipts:
            assert container.api(f"/v1/receipts/{receipt}")["receipt_id"] == receipt
        container.kill()


def test_read_only_container_needs_only_tmp_for_a_backup(engine, image, container):
    container.start(image, "--read-only", "--cap-drop=ALL")
    for destination in ("-", "relay.dump"):
        failed = engine.run("docker", "exec", container.name, "relay", "admin", "backup", destination, check=False)
        assert (failed.returncode, "--tmpfs /tmp" in failed.stderr) == (1, True), failed.stderr
    container.kill()

    container.start(image, "--read-only", "--cap-drop=ALL", "--tmpfs=/tmp", f"--volume={container.name}-spool:/var/tmp")

    container.shell(f"docker exec {container.name} relay admin backup - > /dev/null")


def test_runs_other_commands(engine, image, container):
    result = run_once(engine, f"--volume={container.name}:/var/lib/relay", image, "keys", "create", "--local", "--json")

    assert result.returncode == 0, result.stderr
    assert json.loads(result.stdout)["scopes"] == ["admin"]
    assert __version__ in run_once(engine, image, "--version").stdout


def test_every_package_file_is_installed_and_readable(engine, image):
    program = """
import os, pathlib, relay
package = pathlib.Path(relay.__file__).parent
print(*(path.relative_to(package) for path in package.rglob("*") if os.access(path, os.R_OK)))
"""
    expected = {str(path.relative_to(SOURCE)) for path in project_files() if path.is_relative_to(SOURCE)}

    assert expected - set(run_python(engine, image, program)) == set()


def test_only_runtime_dependencies_are_installed(engine, image):
    def normalized(names):
        return {re.sub(r"[-_.]+", "-", name.lower()) for name in names}

    installed = run_python(engine, image, "import importlib.metadata as m; print(*(d.name for d in m.distributions()))")
    locked = re.findall(r"^([\w.-]+)==", (ROOT / "requirements.lock").read_text(), re.MULTILINE)

    assert normalized(installed) == normalized(["relay-webhooks", *locked])


def test_standard_library_has_bytecode(engine, image):
    # The build itself imports some modules, but not this one.
    assert run_python(engine, image, "import os, wave; print(os.path.exists(wave.__spec__.cached))") == ["True"]
