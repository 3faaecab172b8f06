"""Test the delivery and authentication options of `relay endpoints` against a running Relay."""

import mmap

import httpx

from tests.cli.conftest import run_on_terminal
from tests.support.certificates import ClientCA
from tests.support.installation import NO_CA_CONTEXT, eventually, post
from tests.support.servers.scripted_server import ScriptedServer

PATH_TOKEN, QUERY_TOKEN, HEADER, CLIENT_SECRET, OWN_SECRET, PARAM = (f"q7Zk{n}XfP2mWv9RtB4nLc8YdH" for n in range(6))
DESCRIPTION = "a description that is stored in plain text"


def found_in_files(directory, values):
    """Return the values that occur in any file under the directory."""
    found = set()
    for path in directory.rglob("*"):
        if path.is_file() and path.stat().st_size:
            with path.open("rb") as file, mmap.mmap(file.fileno(), 0, prot=mmap.PROT_READ) as content:
                found.update(value for value in values if content.find(value.encode()) >= 0)
    return found


def test_options_are_saved_and_credentials_are_neither_shown_nor_stored_in_plain_text(relay, shell, tmp_path):
    authority = ClientCA(tmp_path)
    client = authority.issue("relay.example.com")
    receiver = relay.started["receiver"]
    planted = [HEADER, CLIENT_SECRET, OWN_SECRET, PARAM, client.key.read_text().splitlines()[2]]
    added = shell.run_json(
        *(
            "endpoints",
            "create",
            f"{receiver}/ok/{PATH_TOKEN}?key={QUERY_TOKEN}",
            "--name",
            "erp",
            "--type",
            "erp.only",
        ),
        *("--method", "PUT", "--retry-on", "any", "--success-status", "302", "--header", f"X-Code:{HEADER}"),
        *("--description", DESCRIPTION, "--metadata", "team=billing", "--tls-ca", str(authority.path)),
        *("--tls-client-certificate", str(client.certificate), "--tls-client-key", str(client.key)),
        *("--oauth2-token-url", f"{receiver}/token", "--oauth2-client-id", "relay"),
        *("--oauth2-client-secret-file", "-", "--oauth2-param", "audience=a=b", "--oauth2-param", f"key={PARAM}"),
        stdin=CLIENT_SECRET.encode(),
    )
    changed = shell.run_json("endpoints", "update", "erp", "--oauth2-scope", "write", "--reset", "metadata")
    rotated = shell.run_json("endpoints", "rotate-secret", "erp", "--secret-file", "-", stdin=OWN_SECRET.encode())

    assert (added["method"], added["retry_on"], added["success_statuses"]) == ("PUT", "any", [302])
    assert (added["metadata"], changed["metadata"]) == ({"team": "billing"}, {})
    assert added["oauth2"]["params"] == {"audience": "a=b", "key": "***"}
    assert (changed["oauth2"], changed["tls"]) == ({**added["oauth2"], "scopes": ["write"]}, added["tls"])

    for param, expected in (("audience=crm", {"audience": "crm", "key": "***"}), ("audience=", {"key": "***"})):
        assert shell.run_json("endpoints", "update", "erp", "--oauth2-param", param)["oauth2"]["params"] == expected

    commands = (("endpoints", "show", "erp"), ("endpoints", "list"), ("admin", "audit"))
    printed = str([added, changed, rotated, *(shell.run_json(*command) for command in commands)])
    assert [value for value in planted if value in printed] == []

    planted += [PATH_TOKEN, QUERY_TOKEN]
    for page in ("", f"/{added['id']}", f"/{added['id']}/edit"):
        response = httpx.get(f"{relay.url}/console/endpoints{page}", trust_env=False, verify=NO_CA_CONTEXT)
        assert "erp" in response.raise_for_status().text
        assert [value for value in planted if value in response.text] == []

    # Every committed row is in the WAL. Finding the description proves that the search reads it.
    assert found_in_files(relay.log.parent, [*planted, DESCRIPTION]) == {DESCRIPTION}
    shell.run_json("endpoints", "delete", "erp", "--yes")


def test_declared_credential_has_flags(relay, shell):
    address = relay.started["receiver"].removeprefix("http://")
    added = shell.run_json(
        *("endpoints", "create", f"kafka://{address}/events", "--name", "broker", "--type", "never.sent"),
        *("--login-username", "relay", "--login-password-file", "-", "--login-mechanism", "SCRAM-SHA-512"),
        stdin=b"hunter",
    )
    assert added["login"] == {"username": "relay", "password": "***", "mechanism": "SCRAM-SHA-512"}
    assert shell.run_json("endpoints", "update", "broker", "--reset", "login")["login"] is None


def test_new_access_key_keeps_the_server_unless_it_is_reset(relay, shell):
    def saved(*arguments):
        return shell.run_json("endpoints", *arguments, "--aws-secret-access-key-file", "-", stdin=b"hunter")["aws"]

    added = saved(
        *("create", "s3://events/?region=eu-west-1", "--name", "bucket", "--type", "never.sent"),
        *("--aws-access-key-id", "OLD", "--aws-endpoint-url", relay.started["receiver"]),
    )
    without_secret = shell.run("endpoints", "update", "bucket", "--aws-access-key-id", "NEW")
    assert b"--aws-secret-access-key-file" in without_secret.stderr
    assert saved("update", "bucket", "--aws-access-key-id", "NEW") == added | {"access_key_id": "NEW"}
    assert saved("update", "bucket", "--reset", "aws", "--aws-access-key-id", "OLD") == added | {"endpoint_url": None}
    shell.run_json("endpoints", "delete", "bucket", "--yes")


async def test_show_quotes_a_failing_queues_error(relay, shell):
    def respond(peer):
        while peer.read_request():
            peer.respond(400, b'{"__type": "QueueDoesNotExist"}')

    async def is_failing():
        return shell.run_json("endpoints", "show", "missing")["last_error"] == "misconfigured"

    with ScriptedServer(respond) as sqs:
        shell.run_json(
            *("endpoints", "create", "sqs://eu-west-1/123456789012/a", "--name", "missing", "--type", "queue.missing"),
            *("--aws-access-key-id", "A", "--aws-secret-access-key-file", "-", "--aws-endpoint-url", sqs.url("")),
            stdin=b"hunter",
        )
        post(relay, b"{}", relay_event_type="queue.missing").raise_for_status()
        await eventually(is_failing, 120, "a failed attempt")
        assert "QueueDoesNotExist" in run_on_terminal(shell, "endpoints", "show", "missing")
        shell.run_json("endpoints", "delete", "missing", "--yes")


def test_a_reset_option_is_described_in_words(relay, shell):
    url = f"{relay.started['receiver']}/ok"
    shell.run_json("endpoints", "create", url, "--name", "reset", "--type", "reset.shown", "--timeout", "3")
    shown = run_on_terminal(shell, "endpoints", "update", "reset", "--reset", "timeout", "--max-age", "60s")
    assert "timeout_seconds: 3.0 -> (the installation's default)" in shown
    assert "max_age_seconds: (none) -> 60" in shown
