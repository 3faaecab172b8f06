"""One server's life, from 0.7.0's tutorial on Debian 12 to this version on Debian 13, and its replacement.

Each step leaves Relay ready, the clone at `current`, and a valid RELAY_API_KEY in root's shell. To continue the life,
add a step to `STEPS`.
"""

import re
from concurrent.futures import ThreadPoolExecutor

import pytest

from relay import __version__
from tests.support.releases import HAND_BUILT
from tests.system.containers.engine import COMMAND_SECONDS, wait_until
from tests.system.containers.server.loss import AFTER_THE_LOSS, BEFORE_THE_LOSS, WITH_DAILY_COPIES, Loss
from tests.system.containers.server.servers import (
    DEBIAN_12,
    DEBIAN_13,
    HOST,
    INSTALL,
    ROOT_CERTIFICATE,
    SETTINGS,
    TEAM_ADDRESS,
    count_warnings,
    new_server,
)
from tests.system.containers.server.traffic import Vendor

pytestmark = [pytest.mark.slow, pytest.mark.timeout(3600)]

TUTORIAL = "docs/tutorials/set-up-a-server.md"
ADOPTED = "/opt/relay-server/versions/adopted"
TEAM = f"{TEAM_ADDRESS} 2001:db8::/48"
READ_OWN_FILES = f"cat {SETTINGS} /var/lib/relay/secret-keys"
BROKEN_START = """
class PlantedFailure(Exception):
    pass

def run_local_stack(*arguments, **options):
    raise PlantedFailure
"""


def old_blocks(server, page):
    """Return the shell blocks of a page of 0.7.0's manual."""
    return re.findall(r"```sh\n(.*?)```", server.output(f"git show {HAND_BUILT.version}:{page}"), re.DOTALL)


def old_recipe(server, page, words):
    (found,) = (each for each in old_blocks(server, page) if words in each)
    return found


def set_up_by_the_old_tutorial(server, receiver):
    server.run(f"git checkout {HAND_BUILT.version}")
    packages, _example_values, *steps, notices, verify = old_blocks(server, TUTORIAL)
    values = f"HOST={HOST} TEAM_NETWORK='{TEAM}'\n"
    trust_caddy = f'curl() {{ command curl --cacert {ROOT_CERTIFICATE} "$@"; }}\n'
    output = server.output("".join([packages, values, trust_caddy, *steps, "echo; echo $RELAY_API_KEY"]))
    server.variables["RELAY_API_KEY"] = output.splitlines()[-1]
    server.append(SETTINGS, f"RELAY_EGRESS_ALLOW_HOSTS={receiver.address}")
    server.run("systemctl restart relay")
    server.wait_until_ready()
    server.run(f"ON_CALL=http://{receiver.address}/notices\n{notices}{verify}")
    assert HAND_BUILT.version in server.output("relay --version")
    server.run("git checkout current")


def meet_a_version_that_cannot_start(server, vendor):
    before, old_caddy = (server.output(READ_OWN_FILES), server.key_names()), server.invocation("caddy")
    server.append("src/relay/app/up.py", BROKEN_START)

    def caddy_has_restarted():
        state = server.output("systemctl show caddy -p ActiveState -p InvocationID")
        return "ActiveState=active" in state and old_caddy not in state

    with vendor.sending(), ThreadPoolExecutor() as background:
        installing = background.submit(server.install, exit_code=1)
        wait_until("Caddy has its new file", lambda: installing.done() or caddy_has_restarted(), COMMAND_SECONDS)
        vendor.excuse_failures_so_far()
        result = installing.result()

    assert "PlantedFailure" in result.stderr
    assert server.active_code() == ADOPTED
    assert HAND_BUILT.version in server.output("relay --version")
    assert (server.output(READ_OWN_FILES), server.key_names()) == before
    (backup,) = server.upgrade_backups()
    server.run(f"rm {backup}; git checkout --force current")


def upgrade(server, vendor):
    own_files, keys = server.output(READ_OWN_FILES), server.key_names()

    with vendor.sending():
        result = server.install()

    assert __version__ in server.output("relay --version")
    assert server.active_code() != ADOPTED
    assert (server.output(READ_OWN_FILES), server.key_names()) == (own_files, keys)
    assert (count_warnings(result), "Debian 12" in result.stderr) == (1, True), result.stderr
    server.run("cmp ops/systemd/relay.service /etc/systemd/system/relay.service")
    shipped = server.output("cat ops/caddy/Caddyfile")
    expected = shipped.replace("hooks.example.com", HOST).replace("203.0.113.0/24", TEAM)
    assert server.output("cat /etc/caddy/Caddyfile") == expected
    (backup,) = server.upgrade_backups()
    assert server.output(f"head -c 5 {backup}") == "PGDMP"


def change_a_setting(server, vendor):
    before = (server.invocation("caddy"), server.active_code(), server.upgrade_backups())
    server.append(SETTINGS, "RELAY_DATABASE_POOL=7")

    with vendor.sending():
        server.install()
        assert server.service_variables()["RELAY_DATABASE_POOL"] == "7"
        server.run("systemctl restart relay")

    assert (server.invocation("caddy"), server.active_code(), server.upgrade_backups()) == before


def meet_a_failed_download(server, vendor):
    before = (server.invocation("relay"), server.active_code())
    server.append("src/relay/app/up.py", "# A later commit.")

    with vendor.sending():
        result = server.run(f"PIP_FIND_LINKS=$(mktemp -d) {INSTALL}", check=False)

    assert (result.returncode, "No matching distribution" in result.stderr) == (1, True), result.stderr
    assert (server.invocation("relay"), server.active_code()) == before
    server.run("git checkout --force current")


def replace_a_lost_key(server, vendor):
    keys = server.key_names()
    del server.variables["RELAY_API_KEY"]

    with vendor.sending():
        key = server.json("relay keys create --local --scope operator")

    server.variables["RELAY_API_KEY"] = key["secret"]
    assert server.key_names() == keys | {key["name"]}
    assert server.output("find ~ -name PG_VERSION") == ""


def let_the_upgrades_backup_expire(server, _vendor):
    (backup,) = server.upgrade_backups()
    server.run("systemctl is-active systemd-tmpfiles-clean.timer")
    server.run("touch -d '30 days ago' /var/backups/relay/manual.dump")
    for days, expected in ((6, [backup]), (8, [])):
        server.run(f"touch -d '{days} days ago' {backup}; systemctl start systemd-tmpfiles-clean")
        assert server.upgrade_backups() == expected
    server.run("rm /var/backups/relay/manual.dump")  # Fails if it has expired too.


def follow_the_old_recipes(server, vendor):
    keys = server.key_names()
    server.run(old_recipe(server, TUTORIAL, "relay admin verify"))
    server.run(old_recipe(server, "docs/operations/upgrading.md", "systemctl stop relay &&"))
    server.wait_until_ready()
    server.run("RELAY_DATA_DIR=/var/lib/relay runuser -u relay -- relay keys create later --scope read --local")
    assert server.key_names() == keys | {"later"}

    backup = server.output("basename /var/backups/relay/upgrade-*.dump")
    restore = old_recipe(server, "docs/operations/backup.md", "mv /var/lib/relay").replace("FILE", backup)
    server.run(f"cd ~; cp /var/lib/relay/secret-keys .\n{restore}")
    server.wait_until_ready()

    with vendor.sending():
        assert server.key_names() == keys
    server.run("rm -r /var/lib/relay.old ~/secret-keys")


def lose_python(server, vendor):
    server.run("systemctl stop relay; mv /opt/python ~/python")
    assert INSTALL in server.run("relay keys list", check=False).stderr
    assert "needs python3.15" in server.install(exit_code=1).stderr
    server.run("ln -s ~/python /opt/python")
    assert "home directory" in server.install(exit_code=1).stderr

    server.run("rm /opt/python; mv ~/python /opt/python; chmod 700 /opt/python")
    assert "readable by all" in server.install(exit_code=1).stderr

    server.run("chmod 755 /opt/python")
    server.install()

    with vendor.sending():
        server.run("relay keys list")


def upgrade_debian(server, vendor):
    keys, backups = server.key_names(), server.upgrade_backups()
    server.run(f"""
        export DEBIAN_FRONTEND=noninteractive
        sed -i s/{DEBIAN_12}/{DEBIAN_13}/ /etc/apt/sources.list
        apt-get update
        apt-get dist-upgrade --yes --auto-remove -o Dpkg::Options::=--force-confold
    """)
    server.reboot()
    assert server.output("python3 --version").startswith("Python 3.13.")
    server.wait_until_ready()

    result = server.install()

    assert count_warnings(result) == 0, result.stderr
    with vendor.sending():
        assert (server.key_names(), server.upgrade_backups()) == (keys, backups)
    server.run("relay admin verify")


STEPS = (
    meet_a_version_that_cannot_start,
    upgrade,
    change_a_setting,
    meet_a_failed_download,
    replace_a_lost_key,
    let_the_upgrades_backup_expire,
    follow_the_old_recipes,
    lose_python,
    upgrade_debian,
)


def follow(steps, *arguments):
    for step in steps:
        print(f"--- {step.__name__}", flush=True)  # noqa: T201 - `pytest -s` shows the progress
        step(*arguments)


def test_a_servers_life(engine, clone, receiver, object_store):
    with new_server(engine, DEBIAN_12, clone) as server:
        set_up_by_the_old_tutorial(server, receiver)
        vendor = Vendor(server, receiver)
        follow(STEPS, server, vendor)
        server.run("rm -r .git")
        server.copy_clone(clone, WITH_DAILY_COPIES)
        loss = Loss(vendor, object_store)
        follow(BEFORE_THE_LOSS, loss, server)
    with new_server(engine, DEBIAN_13, clone) as replacement:
        follow(AFTER_THE_LOSS, loss, replacement)
