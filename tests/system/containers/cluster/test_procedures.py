"""Installations that follow the previous release's manual are upgraded and repaired by this version's.

Only `make test-ha` runs these tests.
"""

import os
import re

import httpx
import pytest

from relay import __version__
from tests.support.doc_blocks import block
from tests.support.releases import PREVIOUS
from tests.system.containers.clones import Clone
from tests.system.containers.cluster import manual
from tests.system.containers.cluster.hosts import boot_hosts, copy_file, run_on_each
from tests.system.containers.cluster.manual import REPOSITORY, previous_commands, wait_for_roles
from tests.system.containers.cluster.publisher import PATH, Publisher, subscribe
from tests.system.containers.engine import wait_until
from tests.system.containers.server.servers import DEBIAN_13, HOST, SETTINGS, new_server
from tests.system.containers.server.traffic import Vendor

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(os.environ.get("RELAY_TEST_HA") != "1", reason="takes many minutes: `make test-ha` runs it"),
    pytest.mark.timeout(3600),
]

UPGRADE = block("docs/operations/upgrading.md", "with_settings").text
SEPARATE_PAGE = "docs/operations/separate-services.md"
VERSION_BY_TAG = {"current": __version__, PREVIOUS.version: PREVIOUS.version}


@pytest.fixture(scope="module")
def clone(tmp_path_factory):
    return Clone(tmp_path_factory.mktemp("clone"))


def gateway_version(server):
    """Return the version in the environment whose libraries the running gateway has loaded."""
    mapped_files = server.output("cat /proc/$(systemctl show relay-gateway -P MainPID)/maps")
    (environment,) = set(re.findall(r"(/opt/[^/]+)/lib/[^/]+/site-packages/", mapped_files))
    return server.output(f"{environment}/bin/python -c 'import relay; print(relay.__version__)'")


def switch_version(server, tag):
    server.run(f"git checkout {tag}")

    server.run(UPGRADE)

    assert gateway_version(server) == VERSION_BY_TAG[tag]
    for unit in ("relay-migrate", "relay-gateway", "relay-dispatcher"):
        server.run(f"cmp ops/systemd/{unit}.service /etc/systemd/system/{unit}.service")
        assert server.output(f"systemctl show {unit} -P NeedDaemonReload") == "no"


def upgrade_roll_back_and_upgrade(servers, receiver):
    with Publisher(servers, receiver).sending() as publisher:
        for tag in ("current", PREVIOUS.version, "current"):
            for server in servers:
                switch_version(server, tag)
            earlier_count = len(receiver.accepted_at(PATH))
            publisher.wait_for_progress()
            deliveries = receiver.accepted_at(PATH)[earlier_count:]
            senders = {httpx.Headers(each.headers)["User-Agent"] for each in deliveries}
            assert senders == {f"Relay/{VERSION_BY_TAG[tag]}"}
    print(f"\nupgrades of {len(servers)} machines: {publisher.summary()}")  # noqa: T201 - `make test-ha` shows the measurements


def install_separate_services(server, receiver):
    """Caddy stands in for nginx, which an upgrade does not touch."""
    server.run(f"git checkout {PREVIOUS.version}")
    server.run("apt-get install --yes caddy curl jq postgresql python3-venv")
    first_words = ("HOST=", "python3.15 -m venv", "cat > /etc/relay/relay.env")
    server.run("".join(previous_commands(words, SEPARATE_PAGE) for words in first_words))
    server.variables["PATH"] = "/opt/relay/bin:" + server.output("echo $PATH")
    files = "DATABASE_URL_FILE=/etc/relay/database-url RELAY_SECRET_KEYS_FILE=/etc/relay/secret-keys"
    server.variables["RELAY_API_KEY"] = server.json(f"{files} relay keys create --scope operator --local")["secret"]
    server.append(SETTINGS, f"RELAY_EGRESS_ALLOW_HOSTS={receiver.address}")
    server.run(f"printf '{HOST}\\nreverse_proxy 127.0.0.1:8080\\n' > /etc/caddy/Caddyfile")
    server.run("systemctl restart caddy relay-gateway relay-dispatcher")
    server.wait_until_ready()
    subscribe(server, receiver)


def assert_edit_stops_the_upgrade(server, path, line, named):
    server.run(f"git checkout current; cp {path} ~/unedited")
    server.append(path, line)
    gateway = server.invocation("relay-gateway")

    result = server.run(UPGRADE, check=False)

    assert result.returncode != 0
    assert named in result.stdout + result.stderr
    assert server.invocation("relay-gateway") == gateway
    assert line in server.output(f"cat {path}")
    server.run(f"cp ~/unedited {path}")


def test_separate_services_upgrade_and_roll_back(engine, clone, receiver):
    with new_server(engine, DEBIAN_13, clone, PREVIOUS) as server:
        install_separate_services(server, receiver)
        unit = "/etc/systemd/system/relay-dispatcher.service"
        assert_edit_stops_the_upgrade(server, unit, "Environment=RELAY_RETAIN_DELIVERED_DAYS=365", unit)
        assert_edit_stops_the_upgrade(server, SETTINGS, "RELAY_WORKERS=abc", "RELAY_WORKERS")

        upgrade_roll_back_and_upgrade([server], receiver)

        server.run(block(SEPARATE_PAGE, "(set -a;").text)


def move_the_previous_release(hosts, clone, receiver):
    """Return a vendor whose source was created on the old server."""
    # The mirror has only this version's Patroni.
    run_on_each(hosts, f"git checkout {PREVIOUS.version}; git checkout current -- ops/patroni/requirements.lock")
    manual.build_cluster(hosts, previous_commands)
    with new_server(hosts[0].engine, DEBIAN_13, clone, PREVIOUS) as server:
        server.run(f"git checkout {PREVIOUS.version}")
        manual.install_server(server, receiver)
        vendor = Vendor(server, receiver)
        subscribe(server, receiver)
        manual.move(server, hosts, previous_commands)
        copy_file(REPOSITORY, server, hosts[0])
    for host in hosts:
        host.variables = server.variables
    vendor.server = hosts[0]
    return vendor


def replace_the_last_host(hosts, clone, receiver):
    first, second, replaced = hosts
    with Publisher(hosts, receiver).sending():
        replaced.destroy()
        replaced.create(clone)

        manual.replace(replaced, first)

        wait_for_roles(hosts)
        replaced.run(manual.commands("etcdctl endpoint"))

    # Both etcd and PostgreSQL now need the new host for their quorums.
    with second.powered_off(), Publisher([replaced], receiver).sending():
        replaced.run("etcdctl endpoint health")


def restore_on_new_hosts(hosts, clone, receiver, repository):
    first = hosts[0]
    first.run(f"""
        relay endpoints create http://{receiver.address}/orders --name orders --event-type order.paid
        relay endpoints pause orders
        relay send order.paid <<< '{{"order": 1}}'
    """)
    manual.schedule_backups(first)
    first.engine.docker("cp", f"{first.name}:{REPOSITORY}", repository)
    for host in hosts:
        host.destroy()
    for host in hosts:
        host.create(clone)
    first.engine.docker("cp", repository, f"{first.name}:{REPOSITORY}")

    manual.build_cluster(hosts)
    manual.restore(hosts)
    manual.schedule_backups(first)

    first.wait_until_ready()
    first.run("relay endpoints resume orders")
    wait_until("the waiting event arrives", lambda: receiver.accepted_at("/orders"))


def test_three_machines_are_upgraded_replaced_and_restored(engine, clone, receiver, tmp_path):
    hosts = boot_hosts(engine, clone)
    vendor = move_the_previous_release(hosts, clone, receiver)

    upgrade_roll_back_and_upgrade(hosts, receiver)
    hosts[0].run("relay admin verify")

    replace_the_last_host(hosts, clone, receiver)

    restore_on_new_hosts(hosts, clone, receiver, tmp_path / "repository")
    with vendor.sending():
        hosts[0].run("relay doctor")
