"""A new Debian 13 server, built by the tutorial. An installation takes a minute, so most tests share one server."""

import re
from contextlib import contextmanager

import pytest

from scripts.install_test_tools import read_current
from tests.support.doc_blocks import block
from tests.support.shown_output import shows
from tests.system.containers.engine import wait_until
from tests.system.containers.server.loss import CONFIG, COPIES, STATUS, example_config, snapshots
from tests.system.containers.server.servers import (
    DEBIAN_13,
    HOST,
    INSTALL,
    RESTORE,
    ROOT_CERTIFICATE,
    SETTINGS,
    TEAM_ADDRESS,
    count_warnings,
    new_server,
)
from tests.system.containers.server.traffic import Vendor

pytestmark = [pytest.mark.slow, pytest.mark.timeout(2400)]

TUTORIAL = "docs/tutorials/set-up-a-server.md"
OFF_SITE = "docs/operations/off-site-copies.md"
MAINTENANCE = "docs/operations/maintenance.md"
CADDYFILE = "/etc/caddy/Caddyfile"
UNIT = "/etc/systemd/system/relay.service"
MIGRATIONS = "src/relay/store/migrations"


@pytest.fixture(scope="module")
def empty_server(engine, clone):
    with new_server(engine, DEBIAN_13, clone) as server:
        yield server


@pytest.fixture(scope="module")
def installation(engine, clone, receiver):
    """The shared server, and the result of its first `install`."""
    with new_server(engine, DEBIAN_13, clone) as server:
        command = block(TUTORIAL, INSTALL).text.replace("hooks.example.com", HOST)
        result = server.run(command.replace("203.0.113.0/24", TEAM_ADDRESS))
        server.variables["RELAY_API_KEY"] = re.search(r"export RELAY_API_KEY=(\S+)", result.stdout)[1]
        server.append(SETTINGS, f"RELAY_EGRESS_ALLOW_HOSTS={receiver.address}")
        server.run("systemctl restart relay")
        yield server, result


@pytest.fixture
def server(installation):
    server, _ = installation
    server.run("systemctl start relay")
    server.wait_until_ready()
    yield server
    assert server.output("find /var/lib/relay -ignore_readdir_race ! -user relay") == ""


@contextmanager
def appended(server, path, text):
    server.run(f"cp -a {path} {path}.saved")
    server.append(path, text)
    try:
        yield
    finally:
        server.run(f"mv {path}.saved {path}; systemctl daemon-reload")


@contextmanager
def small_disk(server, directory):
    server.run(f"mount -t tmpfs -o size=50m small {directory}")
    try:
        yield
    finally:
        server.run(f"umount {directory}")


def assert_tutorial_shows(output, first_words):
    """Compare the output with the tutorial's block that has a line with these first words."""
    assert shows(output, block(TUTORIAL, first_words).text.replace("hooks.example.com", HOST)), output


def shown_settings(server, variables=""):
    return {each["name"]: each["value"] for each in server.json(f"{variables} relay admin config")}


def status_from_loopback(server, path):
    return server.output(f"curl -so /dev/null -w %{{http_code}} --cacert {ROOT_CERTIFICATE} https://{HOST}{path}")


@pytest.mark.parametrize(
    "arguments",
    [
        "",
        HOST,
        f"https://{HOST} {TEAM_ADDRESS}",
        f"{HOST}:8443 {TEAM_ADDRESS}",
        f"{TEAM_ADDRESS} {HOST}",
        f"--host {TEAM_ADDRESS}",
        f"{HOST} 203.0.113.256",
        f"{HOST} 203.0.113.0/33",
        f"{HOST} 203.0.113",
        f"{HOST} 2001:db8:::1",
        f"{HOST} {TEAM_ADDRESS} office",
    ],
)
def test_bad_input_changes_nothing(empty_server, arguments):
    before = empty_server.snapshot()
    empty_server.install(arguments, exit_code=2)
    assert empty_server.snapshot() == before


def test_too_little_space_for_the_code_changes_nothing(empty_server):
    empty_server.run("mkdir /opt/relay-server")
    with small_disk(empty_server, "/opt/relay-server"):
        before = empty_server.snapshot()
        assert "free space" in empty_server.install(f"{HOST} {TEAM_ADDRESS}", exit_code=1).stderr
        assert empty_server.snapshot() == before
    empty_server.run("rmdir /opt/relay-server")


def test_first_run_prints_both_keys_and_no_warning(installation, server):
    _, result = installation
    assert_tutorial_shows(result.stdout, "Save this API key")
    assert server.output("cat /var/lib/relay/secret-keys") in result.stdout
    assert count_warnings(result) == 0, result.stderr
    assert server.key_names()
    assert server.variables["RELAY_API_KEY"] not in server.output("journalctl")


def test_installed_packages_are_the_locked_versions(server):
    installed = set(server.output("/opt/relay/bin/pip freeze").lower().replace("_", "-").splitlines())
    locked = set(re.findall(r"^(\S+==\S+) \\$", read_current("requirements.lock"), re.MULTILINE))
    assert locked
    assert locked <= installed


def test_tutorial_turns_on_notices_and_copies_and_passes_the_doctor(server, receiver, object_store):
    add_recipient = re.sub(r"https://\S+", f"http://{receiver.address}/notices", block(TUTORIAL, "relay notices").text)
    assert_tutorial_shows(server.output(f"{add_recipient} --text"), "It will not hear about")
    assert receiver.accepted_at("/notices")

    server.append(CONFIG, example_config(object_store, "secret"))
    try:
        assert_tutorial_shows(server.install().stdout, "==> Copying a backup")
        assert_tutorial_shows(server.output(f"{block(TUTORIAL, 'relay doctor').text} --text"), "Found no problems")
    finally:
        server.run(f"rm {CONFIG}")
        server.install()


def test_second_run_keeps_everything_and_fails_no_request(server, receiver):
    def state():
        return server.invocation("caddy"), server.active_code(), server.upgrade_backups(), server.key_names()

    before = state()
    with Vendor(server, receiver).sending():
        server.install()
    assert state() == before


def test_new_address_is_admitted_to_the_api(server):
    assert status_from_loopback(server, "/v1/keys") == "403"
    server.install(f"{HOST} {TEAM_ADDRESS} 127.0.0.1 ::1")
    assert status_from_loopback(server, "/v1/keys") == "401"


def test_edited_files_stay_and_their_missing_lines_are_shown(server):
    with (
        appended(server, CADDYFILE, "# Mine."),
        appended(server, UNIT, "# Mine."),
        appended(server, SETTINGS, "export RELAY_DATABASE_POOL=7"),
    ):
        server.run(f"sed -i '/read_header/ s/20s/25s/; /^LimitNOFILE/d' {CADDYFILE} {UNIT}")
        edited = server.output(f"cat {CADDYFILE} {UNIT} {SETTINGS}")
        warnings = server.install().stderr
        assert server.output(f"cat {CADDYFILE} {UNIT} {SETTINGS}") == edited
    for missing in ("read_header 20s", "+LimitNOFILE", "RELAY_DATABASE_POOL"):
        assert missing in warnings


def test_invalid_setting_leaves_relay_running(server):
    before = server.invocation("relay")
    with appended(server, SETTINGS, "RELAY_DATABASE_POOL=many"):
        assert "RELAY_DATABASE_POOL" in server.install(exit_code=1).stderr
    assert server.invocation("relay") == before


def test_too_little_space_for_the_backup_changes_nothing(server):
    with appended(server, "src/relay/__init__.py", '__version__ = "99.0.0"'), small_disk(server, "/var/backups/relay"):
        before = server.snapshot()
        assert "free space" in server.install(exit_code=1).stderr
        assert server.snapshot() == before


@pytest.mark.parametrize("action", ["start", "stop"])
def test_roots_commands_use_the_services_database(server, action):
    server.run(f"systemctl {action} relay")

    server.run(f"""
        cd ~; unset RELAY_API_KEY
        relay keys create after-{action} --scope read --local
        relay admin backup '{action} here.dump'
        relay admin backup /var/backups/relay/{action}.dump
        relay admin verify
    """)

    assert shown_settings(server)["RELAY_DATA_DIR"] == "/var/lib/relay"
    assert server.output(f"stat -c '%U %a' ~/'{action} here.dump'") == "root 600"
    assert server.output("find ~ -name PG_VERSION") == ""
    server.run("systemctl start relay")
    server.wait_until_ready()
    assert f"after-{action}" in server.key_names()


def test_doctor_checks_the_services_database(server):
    result = server.run("env -u RELAY_API_KEY relay doctor --text")
    assert "/var/lib/relay" in result.stdout


def test_root_sees_the_same_values_as_the_service(server):
    with appended(server, SETTINGS, "RELAY_BACKUP_DIR=/var/backups/relay/a $b #c\nexport RELAY_DATABASE_POOL=7"):
        server.run("systemctl restart relay")
        shown, actual = shown_settings(server), server.service_variables()
    server.run("systemctl restart relay")
    assert shown["RELAY_BACKUP_DIR"] == actual["RELAY_BACKUP_DIR"] == "/var/backups/relay/a $b #c"
    assert "7" not in (shown["RELAY_DATABASE_POOL"], actual.get("RELAY_DATABASE_POOL"))


def test_root_restores_a_backup_from_its_home(server):
    keys = server.key_names()
    server.run("""
        cd ~
        relay admin backup saved.dump
        relay keys create after-the-backup --scope read
        systemctl stop relay
        mv /var/lib/relay/pg /var/tmp/lost
        relay admin restore saved.dump
        systemctl start relay
    """)
    server.wait_until_ready()
    assert server.key_names() == keys


def test_backup_file_is_restored_only_after_the_database_is_moved_away(server):
    keys = server.key_names()
    server.run("relay admin backup ~/file.dump; cp /var/lib/relay/secret-keys ~")
    server.run("relay keys create too-late --scope read; systemctl stop relay")
    restore = f"{RESTORE} --file ~/file.dump --secret-keys ~/secret-keys"
    refused = server.run(restore, check=False)
    assert (refused.returncode, "already has a database" in refused.stderr) == (1, True), refused.stderr
    move_away = re.search(r"`(mv .+?)`", read_current(OFF_SITE))[1]
    server.run("mount --bind /var/lib/relay /var/lib/relay")  # Like a data disk, it now cannot be renamed.

    server.run(f"{move_away}; {restore}")

    server.wait_until_ready()
    assert server.key_names() == keys


def test_manual_connects_with_psql(server):
    shell = block(MAINTENANCE, "runuser").text
    commands = block(MAINTENANCE, "PGPASSWORD").text

    result = server.run(f"{shell} <<'EOF'\n{commands}\nEOF")

    assert "(1 row)" in result.stdout
    assert result.stderr == ""


def test_manual_recovers_the_secret_keys_from_a_copy(server):
    server.run("apt-get install --yes --no-install-recommends restic")
    server.append(CONFIG, "RESTIC_REPOSITORY=/srv/copies\nRESTIC_PASSWORD=secret")
    try:
        server.run(f"{COPIES} start")
        copy_id = snapshots(server)[-1]["id"][:8]
        recovered = server.output(block(OFF_SITE, "systemd-run").text.replace("ID", copy_id))
    finally:
        server.run(f"rm -f {CONFIG} {STATUS}")
    assert recovered == server.output("cat /var/lib/relay/secret-keys")


def test_explicit_data_directory_wins(server):
    server.run("RELAY_DATA_DIR=/srv/other relay keys create elsewhere --local")
    assert server.output("find /srv/other -name PG_VERSION")
    assert "elsewhere" not in server.key_names()


def test_explicit_database_url_wins(server):
    variables = "DATABASE_URL=postgresql://relay@127.0.0.1:5999/other RELAY_SECRET_KEYS=$(relay admin secret-key)"
    result = server.run(f"{variables} relay admin verify", check=False)
    assert result.returncode != 0
    assert "5999" in result.stderr


def test_up_dev_has_its_own_database(server):
    server.run("systemctl stop relay; mkdir /srv/rehearsal")
    list_production = "find /var/lib/relay -printf '%p %C@\\n'"
    production = server.output(list_production)

    server.run("systemd-run --unit=rehearsal --working-directory=/srv/rehearsal -p KillMode=mixed relay up --dev")
    try:
        wait_until("it is ready", lambda: server.run("curl -f 127.0.0.1:8080/readyz", check=False).returncode == 0)
    finally:
        server.run("systemctl stop rehearsal")
    for command in ("RELAY_DATA_DIR=/var/lib/relay relay up --dev", "relay up --dev --data /var/lib/relay/"):
        assert server.run(command, check=False).returncode == 2

    assert server.output("find /srv/rehearsal -name PG_VERSION")
    assert server.output(list_production) == production


def test_version_whose_api_cannot_load_is_rolled_back(server):
    """Its /readyz succeeds for a few seconds."""
    old_code = server.active_code()
    late_failure = "def _load_apis(*_):\n    __import__('time').sleep(5)\n    raise RuntimeError"
    with appended(server, "src/relay/app/gateway.py", late_failure):
        server.install(exit_code=1)
    assert server.active_code() == old_code
    assert server.key_names()


def test_upgrade_waits_for_a_migration_that_outlasts_the_time_for_a_start(server):
    start_seconds = int(re.search(r"^START_SECONDS=(\d+)", read_current(INSTALL), re.MULTILINE)[1])
    number = int(server.output(f"ls {MIGRATIONS}/*.sql | wc -l")) + 1
    server.append(f"{MIGRATIONS}/{number:04}_slow.sql", f"select pg_sleep({start_seconds + 15});")
    own_file = "/opt/relay/ops/prometheus/prometheus.yml"
    server.append(own_file, "# Mine.")
    old_code = server.active_code()

    server.install()

    assert server.active_code() != old_code
    assert server.output("systemctl show relay -P NRestarts") == "0"
    assert server.json("relay migrate") == {"applied": []}
    assert len(server.upgrade_backups()) == 1
    assert server.output(f"tail -1 {own_file}") == "# Mine."
