"""The current code upgrades the database and accepts the data directory of every recorded release.

The tests of a release share one restored installation. Each step that changes it is a fixture that depends on the step
before it, so the tests can run alone and in any order. The dispatcher starts last because it applies the retention
periods, which changes an old recording.
"""

import asyncio
import json
import os
from contextlib import closing
from pathlib import Path

import pytest

from tests.released.corrections import corrected_chat_path
from tests.released.database import data_directory
from tests.released.database.calls import connect, differences, repeat
from tests.released.database.receiver import running_receiver
from tests.released.database.restore import SETTINGS, Recording
from tests.released.database.signatures import signature_headers
from tests.support.installation import Installation

RELEASES = sorted(Path(__file__).parent.glob("[0-9]*"))
assert RELEASES, "No release is recorded. See tests/released/README.md."


def run(relay, *arguments):
    result = relay.run(*arguments)
    assert result.returncode == 0, result.stdout + result.stderr
    return result.stdout


def assert_no_differences(found):
    lines = list(found)
    assert not lines, "\n".join(lines)


@pytest.fixture(scope="module", params=RELEASES, ids=lambda release: release.name)
def recorded_files(request):
    return request.param / "database"


@pytest.fixture(scope="module")
def receiver(recorded_files):
    with running_receiver() as receiver:
        yield receiver


@pytest.fixture(scope="module")
def recording(recorded_files, receiver):
    return Recording(recorded_files, receiver.url)


@pytest.fixture(scope="module")
def relay(recording, receiver, database_server, tmp_path_factory):
    """An installation on the restored and migrated database."""
    name = f"relay_released_{os.getpid()}"
    settings = {
        **SETTINGS,
        "RELAY_SECRET_KEYS": recording.secret_keys,
        "RELAY_TELEGRAM_URL": receiver.url,
        "RELAY_DISCORD_URL": f"{receiver.url}/api",
    }
    asyncio.run(database_server.run(f"create database {name}"))
    try:
        asyncio.run(recording.restore(database_server.dsn(name)))
        with closing(Installation(tmp_path_factory.mktemp("released"), database_server.dsn(name), settings)) as relay:
            run(relay, "migrate")
            yield relay
    finally:
        asyncio.run(database_server.drop(name))


@pytest.fixture(scope="module")
def client(relay):
    with connect(relay.gateway().url) as client:
        yield client


@pytest.fixture(scope="module")
def first_verification(relay):
    return relay.run("verify")


@pytest.fixture(scope="module")
def changed_responses(first_verification, client, recording):
    return repeat(client, recording.responses)


@pytest.fixture(scope="module")
def failed_replays(changed_responses, client, recording):
    return repeat(client, recording.checks["replays"])


@pytest.fixture(scope="module")
def failed_actions(failed_replays, client, recording):
    return repeat(client, recording.checks["actions"])


@pytest.fixture(scope="module")
def delivered(failed_actions, relay, client, recording, receiver):
    """The requests that a dispatcher sent for the recorded backlog."""
    assert relay.dispatcher().started
    for call in recording.checks["closing"]:
        assert_no_differences(repeat(client, [call]))
    return [request for request in receiver.requests if request.path != recording.checks["probe_path"]]


def test_verify_reports_the_same_totals_after_the_migration(first_verification, recording):
    assert first_verification.returncode == 0, first_verification.stdout + first_verification.stderr
    assert_no_differences(differences(recording.verify_output, json.loads(first_verification.stdout)))


def test_the_api_returns_the_same_data(changed_responses):
    assert_no_differences(changed_responses)


def test_old_idempotency_keys_replay_the_original_response(failed_replays):
    assert_no_differences(failed_replays)


@pytest.mark.usefixtures("changed_responses")
def test_old_keys_source_secrets_and_schemas_still_apply(client, recording):
    assert_no_differences(repeat(client, recording.checks["credentials"]))


def test_old_endpoints_and_events_can_be_resumed_redriven_and_acknowledged(failed_actions):
    assert_no_differences(failed_actions)


def test_the_backlog_is_delivered_and_nothing_else(delivered, recording):
    expected = {(delivery["path"], delivery["id"]) for delivery in recording.checks["deliveries"]}
    expected |= {(corrected_chat_path(message["path"]), None) for message in recording.checks["chat_messages"]}

    assert {(request.path.partition("?")[0], request.headers["Relay-Delivery-Id"]) for request in delivered} == expected


def test_deliveries_keep_their_payload_and_headers_and_are_signed_with_the_old_secrets(delivered, recording):
    requests = {request.headers["Relay-Delivery-Id"]: request for request in delivered}
    for delivery in recording.checks["deliveries"]:
        request = requests[delivery["id"]]
        headers = delivery["headers"] | signature_headers(delivery["profile"], delivery["secrets"], request)

        assert request.body == delivery["body"].encode("latin-1"), request.path
        assert {name: request.headers[name] for name in headers} == headers, request.path


def test_chat_messages_are_sent_with_the_old_tokens(delivered, recording):
    bodies = {request.path.partition("?")[0]: request.body for request in delivered}
    for message in recording.checks["chat_messages"]:
        for text in message["contains"]:
            assert text.encode() in bodies[corrected_chat_path(message["path"])]


@pytest.mark.usefixtures("delivered")
def test_verify_finds_no_fault_after_the_backlog_is_delivered(relay):
    assert json.loads(run(relay, "verify"))["ok"] is True


def test_relay_up_uses_the_same_data_directory_layout_key_file_and_postgresql_version(recorded_files, tmp_path):
    recorded = json.loads((recorded_files / "data_directory.json").read_text())
    with closing(Installation(tmp_path, None)) as relay:
        directory = Path(relay.environment["RELAY_DATA_DIR"])
        data_directory.write_files(directory, recorded["files"])

        assert relay.up().started

        current = data_directory.describe(directory)
        assert current["postgresql_major_version"] == recorded["postgresql_major_version"]
        assert current["files"] == recorded["files"]
        assert set(current["paths"]) >= set(recorded["paths"])
        # This command fails unless `relay up` set up the database with the recorded password and key.
        relay.environment["DATABASE_URL"] = data_directory.database_url(directory, recorded["files"])
        relay.environment["RELAY_SECRET_KEYS"] = data_directory.secret_keys(recorded["files"])
        run(relay, "keys", "create", "--local")
