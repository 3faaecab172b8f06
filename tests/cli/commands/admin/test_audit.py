"""Tests for the JSON and table output of `relay admin audit`."""

import re

from tests.cli.commands.resources.receiver import receiver_url
from tests.cli.conftest import Shell, only_line, run_on_terminal
from tests.support.installation import Service


def test_change_is_listed_with_its_actor(relay: Service, shell: Shell) -> None:
    endpoint = shell.run_json(
        "endpoints", "create", receiver_url(relay, "/ok"), "--name", "audited", "--type", "audited"
    )
    shell.run_json("endpoints", "pause", "audited")
    entries = shell.run_json("admin", "audit", "--subject", endpoint["id"])
    assert [each["action"] for each in entries] == ["endpoint.pause", "endpoint.create"]
    assert {each["actor"] for each in entries} == {"anonymous"}
    assert shell.run_json("admin", "audit", "--subject", endpoint["id"], "--action", "endpoint.pause") == entries[:1]
    assert shell.run_json("admin", "audit", "--subject", endpoint["id"], "--limit", "1") == entries[:1]


def test_terminal_shows_table(relay: Service, shell: Shell) -> None:
    endpoint = shell.run_json(
        "endpoints", "create", receiver_url(relay, "/ok"), "--name", "tabled", "--type", "tabled", "--burst", "7"
    )
    shell.run_json("endpoints", "update", "tabled", "--burst", "9")
    output = run_on_terminal(shell, "admin", "audit", "--subject", endpoint["id"], "--action", "endpoint.change")
    assert re.search(rf"anonymous +endpoint\.change +{endpoint['id']} +tabled +burst\D+7\D+9", output)


def test_booleans_and_unset_values_are_words(relay, shell):
    endpoint = shell.run_json("endpoints", "create", receiver_url(relay, "/ok"), "--name", "worded", "--type", "worded")
    shell.run_json("endpoints", "update", "worded", "--adaptive-concurrency", "true", "--max-age", "60s")
    output = run_on_terminal(
        shell, "admin", "audit", "--subject", endpoint["id"], "--action", "endpoint.change", columns=300
    )
    assert "adaptive_concurrency: false -> true" in output
    assert "max_age_seconds: (none) -> 60" in output


def test_empty_list_prints_one_line(relay: Service, shell: Shell) -> None:
    assert len(run_on_terminal(shell, "admin", "audit", "--actor", "key:unknown").splitlines()) == 1
    assert shell.run_json("admin", "audit", "--actor", "key:unknown") == []


def test_unknown_action_is_a_usage_error(shell: Shell) -> None:
    done = shell.run("admin", "audit", "--action", "endpoint.destroy")
    assert done.returncode == 2
    assert "endpoint.remove" in only_line(done.stderr)
