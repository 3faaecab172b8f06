"""A server that shares its machine with another site, and the drills that its team runs on other machines."""

import re

import pytest

from tests.support.doc_blocks import block
from tests.support.releases import PREVIOUS
from tests.system.containers.engine import wait_until
from tests.system.containers.server.loss import (
    CONFIG,
    COPIES,
    LEFTOVERS,
    REHEARSE,
    RESTIC,
    SCHEDULE,
    STATUS,
    error_of,
    example_config,
    snapshots,
)
from tests.system.containers.server.servers import (
    DEBIAN_13,
    HOST,
    RESTORE,
    SETTINGS,
    TEAM_ADDRESS,
    Server,
    count_warnings,
    new_server,
)

pytestmark = [pytest.mark.slow, pytest.mark.timeout(3600)]

CADDYFILE = "/etc/caddy/Caddyfile"
OTHER_SITE = "blog.localhost {\n\trespond blog\n}\nhttp://:8080 {\n\trespond taken\n}"
PUBLISHED_PASSWORD = "YOUR_PASSWORD"


def install_beside_another_site(server):
    server.run(f"apt-get install --yes --no-install-recommends caddy restic; rm {CADDYFILE}; mkdir /etc/relay")
    server.append(CADDYFILE, OTHER_SITE)
    server.append(SETTINGS, f"RELAY_PUBLIC_URL=https://{HOST}\nRELAY_BIND=127.0.0.1:8090")
    server.run("systemctl restart caddy")

    result = server.install(f"{HOST} {TEAM_ADDRESS}")

    assert server.output(f"cat {CADDYFILE}") == OTHER_SITE
    assert server.output(f"cat {SCHEDULE}") == "frequent"
    lines = server.output("cat " + re.search(r"/opt/\S+/Caddyfile", result.stderr)[0])
    server.run(f"rm {CADDYFILE}")
    server.append(CADDYFILE, lines.replace(HOST, f"{OTHER_SITE}\n{HOST}"))
    server.variables["RELAY_API_KEY"] = re.search(r"export RELAY_API_KEY=(\S+)", result.stdout)[1]
    server.variables["RELAY_URL"] = "http://127.0.0.1:8090"
    server.run("relay sources create vendor --provider github --secret-file - <<< secret")


def copy_with_the_published_password(server, store):
    for password in ("", "'open", PUBLISHED_PASSWORD):
        server.run(f"rm -f {CONFIG}")
        server.append(CONFIG, example_config(store, password).replace(f"s3:http://{store.address}", "/srv"))
        assert "openssl rand" in error_of(server, f"{COPIES} start")
        server.run(f"test ! -e /srv/relay-backups; rm {CONFIG}")
    server.append(CONFIG, example_config(store, PUBLISHED_PASSWORD))
    server.run(f"{RESTIC} init")

    result = server.install()

    server.run("systemctl stop relay-copy.timer")
    assert count_warnings(result) == 1, result.stderr
    assert "RESTIC_PASSWORD" in result.stderr
    assert f"https://{HOST}/console/" in result.stdout
    assert f"echo daily > {SCHEDULE}" in result.stdout
    assert len(snapshots(server)) == 1


def copy_twice_at_once(server):
    server.run(f"{COPIES} now & {COPIES} now; wait $!")
    (kept,) = snapshots(server)
    assert "number=3" in kept["tags"]


def boot_a_snapshot(server):
    """It shares the original's ID until it follows the manual."""
    engine = server.engine
    read_facts = "python3 ops/server/service.py run /opt/relay/bin/python -I /opt/relay-server/bin/database.py facts"
    original = server.json(read_facts)["series"]
    twin = Server(engine, engine.new_name())
    engine.docker("commit", server.name, twin.name)
    try:
        twin.boot(twin.name, "--network=none")
        twin.wait_until_ready()
        assert twin.json(read_facts)["series"] == original

        twin.run(block("docs/operations/off-site-copies.md", "systemctl disable").text)

        twin.run(f"test ! -e {CONFIG}; systemctl start relay")
        wait_until("it has an ID", lambda: twin.run(read_facts, check=False).returncode == 0)
        assert twin.json(read_facts)["series"] != original
    finally:
        engine.remove(twin.name)


def fail_to_roll_back(server):
    """The old version's scripts stay, and must work with the version that keeps running."""
    (before,) = snapshots(server)
    server.run(f"git checkout {PREVIOUS.version}")
    server.append(SETTINGS, "RELAY_FROM_A_LATER_VERSION=true")

    result = server.install(f"{HOST} {TEAM_ADDRESS}", exit_code=1)

    assert "Relay is unchanged" in result.stderr
    server.run(f"sed -i '$d' {SETTINGS}; cmp ops/server/database.py /opt/relay-server/bin/database.py")
    server.run("/opt/relay-server/bin/copies now")
    (after,) = snapshots(server)
    assert after != before


def roll_back(server):
    """The other machine then reads the copy that the old version wrote."""
    (before,) = snapshots(server)
    server.run(f"git checkout {PREVIOUS.version}")

    server.install(f"{HOST} {TEAM_ADDRESS}")
    server.run(f"git checkout current; {COPIES} now")  # A clone is often newer than its server.
    server.run(f"git checkout {PREVIOUS.version}; {COPIES} now")

    server.run("cmp ops/systemd/relay-copy.timer /etc/systemd/system/relay-copy.timer")
    (after,) = snapshots(server)
    assert after != before
    assert server.output(f"cat {STATUS}") == ""


def rehearse_on_a_bare_machine(machine, store):
    def objects():
        return {path: path.stat().st_mtime_ns for path in (store.directory / "relay-backups").rglob("*")}

    before = objects()
    machine.run("mkdir /etc/relay; mount -t tmpfs -o size=400m small /var/tmp; install -d -o nobody /srv/theirs")
    machine.append(CONFIG, example_config(store, PUBLISHED_PASSWORD))
    assert "Error: /var/tmp needs" in error_of(machine, f"TMPDIR=/srv/theirs {REHEARSE}")

    assert "sources: 1" in machine.output(f"TMPDIR=/srv {REHEARSE}").splitlines()

    assert objects() == before
    assert machine.output("find /etc/systemd /srv /var/lib -maxdepth 2 -name 'relay*' -o -name 'caddy*'") == ""
    assert machine.run("pgrep --uid relay", check=False).stdout == ""


def restore_with_a_small_temporary_disk(machine):
    machine.run("touch /var/lib/dpkg/updates/0000")  # A power cut during apt-get leaves dpkg's journal.
    machine.run(RESTORE)
    machine.wait_until_ready()
    assert [source["name"] for source in machine.json("relay sources list")].count("vendor") == 1
    assert machine.output(LEFTOVERS) == ""


def test_drills_leave_a_servers_copies_alone(engine, clone, object_store):
    with new_server(engine, DEBIAN_13, clone, PREVIOUS) as server:
        install_beside_another_site(server)
        copy_with_the_published_password(server, object_store)
        copy_twice_at_once(server)
        boot_a_snapshot(server)
        fail_to_roll_back(server)
        roll_back(server)
    with new_server(engine, DEBIAN_13, clone) as machine:
        rehearse_on_a_bare_machine(machine, object_store)
        machine.variables = server.variables
        restore_with_a_small_temporary_disk(machine)
