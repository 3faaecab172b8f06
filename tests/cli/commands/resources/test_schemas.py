"""Tests for `relay schemas` and for how `relay send` reports schema violations."""

import json
import re
from pathlib import Path

import pytest

from tests.cli.conftest import Shell, only_line, run_on_terminal
from tests.support.installation import Service

SCHEMA = b'{ "type": "object",\n  "required": ["amount"], "title": "Z\xc3\xbcrich" }\n'


@pytest.fixture
def file(tmp_path: Path) -> Path:
    path = tmp_path / "invoice.schema.json"
    path.write_bytes(SCHEMA)
    return path


def test_schema_is_stored_listed_shown_and_enforced(relay: Service, shell: Shell, file: Path) -> None:
    put = shell.run_json("schemas", "create", "cli.paid/v2", str(file))
    assert (put["name"], put["size_bytes"]) == ("cli.paid/v2", len(SCHEMA))
    assert shell.run_json("schemas", "create", "cli.paid/v2", str(file)) == put
    assert shell.run_json("schemas", "list", "--type", "cli.paid") == [put]
    assert shell.run("schemas", "show", "cli.paid/v2").stdout == SCHEMA
    rejected = shell.run("send", "cli.paid")
    assert rejected.returncode == 1
    assert re.search(r"amount.*schema_violation", only_line(rejected.stderr))


def test_older_version_added_later_is_not_reported_as_active(relay: Service, shell: Shell, file: Path) -> None:
    assert "cli.late/v10" in run_on_terminal(shell, "schemas", "create", "cli.late/v10", str(file))
    shown = run_on_terminal(shell, "schemas", "create", "cli.late/v9", str(file))
    assert ("cli.late/v9" in shown, "v10" in shown) == (True, True)


def test_violation_is_printed_once_and_as_json_on_request(relay: Service, shell: Shell, file: Path) -> None:
    file.write_bytes(b'{"required": ["amount"], "properties": {"to": {"type": "string"}, "by": {"type": "string"}}}')
    shell.run_json("schemas", "create", "cli.several/v1", str(file))
    done = shell.run("send", "cli.several", "--json", stdin=b'{"to": 1, "by": 2}')
    says = only_line(done.stderr)
    assert "  " not in says
    assert says.count('"amount" is a required property') == 1
    assert says.count("(schema_violation): ") == 1
    problem = json.loads(done.stdout)
    assert (problem["code"], len(problem["errors"])) == ("schema_violation", 3)


def test_event_is_validated_against_named_schema(relay: Service, shell: Shell, file: Path) -> None:
    shell.run_json("schemas", "create", "cli.named/v1", str(file))
    file.write_bytes(b"true")
    shell.run_json("schemas", "create", "cli.named/v2", str(file))
    assert shell.run("send", "cli.named").returncode == 0
    for name in ("v1", "cli.named/v1"):
        rejected = shell.run("send", "cli.named", "--schema", name)
        assert (rejected.returncode, "(schema_violation)" in only_line(rejected.stderr)) == (1, True)
    accepted = shell.run_json("send", "cli.named", "--schema", "v1", stdin=b'{"amount": 1}')
    assert shell.run_json("events", "show", accepted["receipt_id"])["schema"] == "cli.named/v1"
    unknown = shell.run("send", "cli.named", "--schema", "newest")
    assert (unknown.returncode, "Relay-Schema" in only_line(unknown.stderr)) == (1, True)


def test_terminal_shows_table(relay: Service, shell: Shell, file: Path) -> None:
    shell.run_json("schemas", "create", "cli.table/v1", str(file))
    output = run_on_terminal(shell, "schemas", "list", "--type", "cli.table")
    assert re.search(rf"cli\.table/v1 +{len(SCHEMA)} +[0-9a-f]{{64}} ", output)


def test_replacing_a_schema_is_rejected(relay: Service, shell: Shell, file: Path) -> None:
    shell.run_json("schemas", "create", "cli.other/v1", str(file))
    file.write_bytes(b"true")
    done = shell.run("schemas", "create", "cli.other/v1", str(file))
    assert done.returncode == 1
    assert "(schema_exists)" in only_line(done.stderr)


def test_invalid_schema_error_includes_its_location(relay: Service, shell: Shell, file: Path) -> None:
    file.write_bytes(json.dumps({"items": {"$ref": "http://127.0.0.1/x"}}).encode())
    done = shell.run("schemas", "create", "cli.bad/v1", str(file))
    assert done.returncode == 1
    assert "/items/$ref" in only_line(done.stderr)


@pytest.mark.parametrize(
    ("words", "says"),
    [
        (("create", "invoice.paid", "x.json"), "invoice.paid/v3"),
        (("show", "v3"), "invoice.paid/v3"),
        (("create", "a/v1", "/nonexistent/x.json"), "No such file or directory"),
    ],
)
def test_usage_error_names_the_fix(offline: Shell, words: tuple[str, ...], says: str) -> None:
    done = offline.run("schemas", *words)
    assert done.returncode == 2
    assert says in only_line(done.stderr)
