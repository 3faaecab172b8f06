"""Build the real Dockerfile, and run the default image and Compose's services in it."""

import asyncio
import json
import os
import shutil
import stat
import subprocess

import httpx
import pytest

from tests.support.compose_stack import ComposeStack, create_role
from tests.support.database import Server
from tests.support.image import USER, Image, new_volume, stop
from tests.support.installation import NO_CA_CONTEXT, Installation, free_port
from tests.support.servers.faulty_proxy import FaultyProxy
from tests.support.servers.postgres import throwaway_server
from tests.support.servers.receiver import Receiver
from tests.support.tools import downloaded
from tests.system.conftest import managed

pytestmark = [
    pytest.mark.slow,
    pytest.mark.isolated,  # The image listens on 0.0.0.0.
    pytest.mark.timeout(900),
    pytest.mark.skipif(os.geteuid() != 0, reason="buildah needs root to run as the image's user"),
]


@pytest.fixture(scope="module")
def image(tmp_path_factory):
    directory = tmp_path_factory.mktemp("image")
    yield Image(directory)
    shutil.rmtree(directory)


@pytest.fixture
def installation(tmp_path, request):
    yield from managed(Installation(tmp_path, None), request)


@pytest.fixture
def settings():
    return {
        "PORT": str(free_port()),
        "RELAY_METRICS_BIND": f"127.0.0.1:{free_port()}",
        "RELAY_ALLOW_PRIVATE_ENDPOINTS": "true",
    }


def client(url, key):
    headers = {"authorization": f"Bearer {key}"}
    return httpx.Client(base_url=url, headers=headers, verify=NO_CA_CONTEXT, trust_env=False, timeout=60)


def deliver(api):
    """Post an event, wait until it is delivered, and return its receipt ID."""
    receipt = api.post("/v1/events", json={"type": "order.paid"}).raise_for_status().json()["receipt_id"]
    assert api.get(f"/v1/receipts/{receipt}/wait?timeout=30").json()["outcome"] == "delivered"
    return receipt


def test_default_command_delivers_and_keeps_its_data(image, installation, settings, tmp_path):
    volume = new_volume(tmp_path / "volume")
    mount, default = f"-v={volume}:/var/lib/relay", [*image.entrypoint, *image.command]
    first = image.start(installation, default, settings, mount)
    assert first.url.endswith(f":{settings['PORT']}")
    key, status = (volume / "api-key").read_text().strip(), (volume / "api-key").stat()
    assert (status.st_uid, stat.S_IMODE(status.st_mode)) == (USER, 0o600)
    assert image.run(image.health, settings).returncode == 0
    with Receiver() as receiver, client(first.url, key) as api:
        created = image.run(["relay", "endpoints", "create", receiver.url("/ok")], settings, mount)
        assert created.returncode == 0, created.stderr
        receipts = [deliver(api)]

        second = image.run(default, {"PORT": str(free_port()), "RELAY_METRICS_BIND": "127.0.0.1:0"}, mount)
        assert (second.returncode, "in use" in second.stderr) == (1, True), second.stderr
        assert stop(first) == 0
        assert not (volume / "pg/r1/postmaster.pid").exists()
        assert image.run(image.health, settings).returncode == 1

        killed = image.start(installation, default, settings, mount)
        assert killed.started
        receipts.append(deliver(api))
        killed.kill()  # This ends its PID namespace, as Docker does 10 s after SIGTERM.
        assert (volume / "pg/r1/postmaster.pid").exists()

        last = image.start(installation, default, settings, mount)
        assert last.started
        assert [api.get(f"/v1/receipts/{each}").json()["outcome"] for each in receipts] == ["delivered"] * 2
        deliver(api)
    assert stop(last) == 0
    assert [each.name for each in installation.services if "on a volume" in each.log.read_text()] == []


def test_warns_without_a_volume(image, installation, settings):
    container = image.start(installation, [*image.entrypoint, *image.command], settings)
    assert container.started
    assert stop(container) == 0
    assert "not on a volume" in container.log.read_text()


@pytest.mark.parametrize(("owner", "user", "remedy"), [(0, USER, "chown"), (USER, 4242, "chown")])
def test_wrong_user_gets_a_remedy(image, settings, tmp_path, owner, user, remedy):
    os.chown(tmp_path, owner, owner)
    tmp_path.chmod(0o755)
    options = (f"-v={tmp_path}:/var/lib/relay", f"--user={user}")
    result = image.run([*image.entrypoint, *image.command], settings, *options)
    assert (result.returncode, remedy in result.stderr, "Traceback" in result.stderr) == (1, True, False), result.stderr


@pytest.mark.parametrize("user", [f"{USER}:2000", "1000620000:2000", "0:0"])
def test_restarts_on_a_volume_with_fs_group(image, installation, settings, tmp_path, user):
    volume = tmp_path / "volume"
    (volume / "lost+found").mkdir(parents=True)
    options, keys = (f"-v={volume}:/var/lib/relay", f"--user={user}"), set()
    for is_new in (True, False):
        kubelet = "chgrp -R 2000 . && chmod -R g+rwX . && find . -type d -exec chmod g+s {} +"
        subprocess.run(["sh", "-c", kubelet], cwd=volume, check=True)
        container = image.start(installation, [*image.entrypoint, *image.command], settings, *options)
        assert container.started
        assert ("installation" in json.dumps(container.printed)) is is_new
        assert {stat.S_IMODE((volume / name).stat().st_mode) for name in ("api-key", "secret-keys")} == {0o600}
        keys.add((volume / "api-key").read_text())
        container.kill()
    assert len(keys) == 1
    backup = image.run(["relay", "admin", "backup", "relay.dump"], settings, *options)
    assert backup.returncode == 0, backup.stderr


def test_switches_postgresql_builds_after_a_crash(image, installation, settings, tmp_path):
    volume, build = new_volume(tmp_path / "volume"), downloaded("postgresql")
    options, receipts = (f"-v={volume}:/var/lib/relay", f"-v={build}:{build}:ro"), []
    for programs in ("", f"{build}/bin", ""):
        environment = settings | {"RELAY_POSTGRES_BIN": programs}
        container = image.start(installation, [*image.entrypoint, *image.command], environment, *options)
        with client(container.url, (volume / "api-key").read_text().strip()) as api:
            assert (volume / "pg/r1/postmaster.opts").read_text().startswith(programs or "/opt/relay")
            receipts.append(api.post("/v1/events", json={"type": "a.b"}).raise_for_status().json()["receipt_id"])
            assert {api.get(f"/v1/receipts/{each}").status_code for each in receipts} == {200}
        container.kill()


def test_runs_other_commands(image, tmp_path):
    mount = f"-v={new_volume(tmp_path / 'volume')}:/var/lib/relay"
    result = image.run([*image.entrypoint, "keys", "create", "--local", "--json"], {}, mount)
    assert result.returncode == 0, result.stderr
    assert json.loads(result.stdout)["scopes"] == ["admin"]


class StackInImage(ComposeStack):
    """The Compose services in the image, with their own mounts. Only hostnames and ports are replaced."""

    def __init__(self, installation, postgres, image):
        super().__init__(installation, postgres, directories=False)
        self._image = image
        self._volumes = {"keys": new_volume(self.keys), "spool": new_volume(self.keys.with_name("spool"))}

    def environment(self, name):
        # Leave out the default image's wrapper, which the targets that Compose builds do not use.
        return self.declared_environment(name) | {"PATH": f"/opt/relay/bin:{os.defpath}"}

    def run(self, command, name):
        return self._image.run(command, self.environment(name), *self._mounts(name))

    def start(self, name):
        return self._image.start(self.installation, self.command(name), self.environment(name), *self._mounts(name))

    def _mounts(self, name):
        for mount in self.services[name].get("volumes", []):
            source = mount["source"] if mount["type"] == "bind" else self._volumes[mount["source"]]
            yield f"-v={source}:{mount['target']}:{'ro' if mount.get('read_only') else 'rw'}"


@pytest.fixture
def postgres():
    with throwaway_server() as server:
        superuser = Server(Server(server.superuser_dsn).dsn("postgres"))
        asyncio.run(superuser.run("drop database relay with (force)"))
        asyncio.run(superuser.run("drop role relay"))
        create_role(superuser.superuser_dsn)
        yield superuser.dsn("relay")


async def test_compose_services_deliver(image, installation, postgres):
    async with FaultyProxy(postgres) as proxy:
        stack = StackInImage(installation, proxy.dsn, image)
        await stack.complete("init")
        services = {name: stack.start(name) for name in ("testkit", "dispatcher", "gateway")}
        for name in services:
            await stack.wait_until_healthy(name)

        def use():
            command = ["relay", "endpoints", "create", stack.localize("http://testkit:9099/ok")]
            created = stack.run(command, "gateway")
            assert created.returncode == 0, created.stderr
            with client(services["gateway"].url, stack.read_key_file("api.key")) as api:
                deliver(api)
            assert [stop(each) for each in services.values()] == [0, 0, 0]

        await asyncio.to_thread(use)
