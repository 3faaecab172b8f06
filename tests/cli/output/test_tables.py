"""Tests for terminal output at different widths. Values that users copy are never split across lines."""

import json
import re
from typing import Any

import pytest
from rich.console import Console
from rich.text import Text

from relay.cli.output.tables import key_values, table
from relay.settings import read
from relay.settings.loader import effective_settings
from tests.cli.commands.resources.receiver import receiver_url
from tests.cli.conftest import Shell, only_line, run_on_terminal
from tests.support.installation import Service

WIDTHS = [30, 80, 200]
LONG_URL = "/ok/a-rather-long-path-that-leads-to-the-hooks-of-a-ledger"


def tokens(shown: str) -> set[str]:
    return set(shown.split())


@pytest.mark.parametrize("columns", WIDTHS)
def test_endpoint_ids_urls_and_names_are_not_wrapped(relay: Service, shell: Shell, columns: int) -> None:
    name = f"ledger-of-the-{columns}-columns"
    created = shell.run_json("endpoints", "create", receiver_url(relay, LONG_URL), "--name", name, "--type", "whole.*")
    expected = {created["id"], created["url"], name}
    assert expected <= tokens(run_on_terminal(shell, "endpoints", "list", columns=columns))
    assert expected <= tokens(run_on_terminal(shell, "endpoints", "show", name, columns=columns))


@pytest.mark.parametrize("columns", WIDTHS)
def test_receipt_ids_and_reasons_are_not_wrapped(relay: Service, shell: Shell, columns: int) -> None:
    event_type, name = f"refused.at-{columns}", f"refuser-of-{columns}-columns"
    shell.run_json("endpoints", "create", receiver_url(relay, "/status/400"), "--name", name, "--type", event_type)
    accepted = shell.run_json("send", event_type)
    shell.run("events", "show", accepted["receipt_id"], "--watch")
    (delivery,) = shell.run_json("events", "show", accepted["receipt_id"])["deliveries"]
    shown = run_on_terminal(shell, "events", "show", accepted["receipt_id"], columns=columns)
    assert {accepted["receipt_id"], delivery["id"], name, "permanent_failure"} <= tokens(shown)


def test_dead_letter_reason_has_its_own_label(relay: Service, shell: Shell) -> None:
    shell.run_json("endpoints", "create", receiver_url(relay, "/status/400"), "--name", "dying", "--type", "dying.now")
    accepted = shell.run_json("send", "dying.now")
    shell.run("events", "show", accepted["receipt_id"], "--watch")
    shown = run_on_terminal(shell, "events", "show", accepted["receipt_id"], columns=60)
    assert re.search(r"^ +\S.*  permanent_failure \D*B3 Sent\r?$", shown, re.MULTILINE)


@pytest.mark.parametrize("columns", WIDTHS)
def test_setting_names_and_values_are_not_wrapped(offline: Shell, columns: int) -> None:
    shown = tokens(run_on_terminal(offline, "admin", "config", columns=columns))
    for row in effective_settings(read({"RELAY_URL": offline.environment["RELAY_URL"]})):
        assert {row.name, *row.value.split()} <= shown


def render_table(columns: int, **options: Any) -> str:
    console = Console(width=columns, color_system=None)
    rows = [("one", "a short text"), ("two", "and a text of some more words")]
    with console.capture() as capture:
        console.print(table(("name", "said"), rows, **options), crop=False)
    return capture.get()


@pytest.mark.parametrize("shown", [table(("a", "b"), [(True, False)]), key_values([("a", True), ("b", False)])])
def test_booleans_are_spelled_as_in_options(shown):
    console = Console(width=80, color_system=None)
    with console.capture() as capture:
        console.print(shown)
    assert {"true", "false"} <= tokens(capture.get())


def test_only_prose_is_wrapped_and_only_between_words() -> None:
    assert re.search(
        r"^two   and a text of *\n +some more *\n +words *$", render_table(20, wrappable=("said",)), re.MULTILINE
    )


def test_narrow_terminal_gets_one_block_per_row() -> None:
    assert render_table(21) == "name  one\nsaid  a short text\n\nname  two\nsaid\n  and a text of some more words\n\n"


def test_narrow_terminal_can_use_fallback() -> None:
    assert render_table(21, fallback=Text("other")) == "other\n"


@pytest.mark.parametrize("nothing", [None, ""])
def test_empty_value_is_shown_as_dash(nothing: str | None) -> None:
    for drawing in (table(("name", "said"), [("one", nothing)]), key_values([("said", nothing)])):
        console = Console(width=40, color_system=None)
        with console.capture() as capture:
            console.print(drawing)
        assert capture.get().split()[-1] == "-"


def test_empty_optional_column_is_omitted() -> None:
    console = Console(width=40, color_system=None)
    with console.capture() as capture:
        console.print(table(("name", "said"), [("one", None)], optional=("said",)))
    assert "said" not in capture.get()


def test_nested_endpoint_fields_are_shown_as_they_are_typed(relay: Service, shell: Shell) -> None:
    args = ("--name", "structured", "--type", "structured.*", "--preset", "patient", "--header", "X-Team: billing")
    shell.run_json("endpoints", "create", receiver_url(relay, "/ok"), *args)
    shown = run_on_terminal(shell, "endpoints", "show", "structured")
    values = dict(re.findall(r"^(retry|headers) +(.*?)\r?$", shown, re.MULTILINE))
    assert json.loads(values["headers"]) == {"X-Team": "billing"}
    assert values["retry"] == "preset=patient"


def test_second_rotation_during_overlap_requires_force(relay: Service, shell: Shell) -> None:
    shell.run_json("endpoints", "create", receiver_url(relay, "/ok"), "--name", "rotated", "--type", "rotated.*")
    first = shell.run_json("endpoints", "rotate-secret", "rotated")
    done = shell.run("endpoints", "rotate-secret", "rotated")
    assert done.returncode == 1
    message = only_line(done.stderr)
    assert first["previous_secret_expires_at"] in message
    assert "--force" in message
    assert shell.run_json("endpoints", "rotate-secret", "rotated", "--force")["secret"] != first["secret"]


@pytest.mark.parametrize(("keystrokes", "rotates"), [(b"n\n", False), (b"y\n", True)])
def test_second_rotation_asks_for_confirmation(relay: Service, shell: Shell, keystrokes: bytes, rotates: bool) -> None:
    name = f"asked-{rotates}"
    shell.run_json("endpoints", "create", receiver_url(relay, "/ok"), "--name", name, "--type", "asked.*")
    until = shell.run_json("endpoints", "rotate-secret", name)["previous_secret_expires_at"]
    shown = run_on_terminal(shell, "endpoints", "rotate-secret", name, typed=keystrokes)
    question, _, result = shown.partition("[y/N]")
    assert until in question
    assert ("whsec_" in result) is rotates


@pytest.mark.parametrize("columns", [100, 120, 400])
def test_list_keeps_one_row_per_item(columns: int) -> None:
    row = ("i" * 36, "n" * 63, "界" * 40, "t" * 60)
    console = Console(width=columns, color_system=None)
    with console.capture() as capture:
        console.print(table(("id", "name", "url", "at"), [row] * 2, shorten=("name", "url"), omit=("at",)), crop=False)
    _, _, *lines = capture.get().splitlines()
    assert [line.split()[0] for line in lines] == [row[0]] * 2
    assert all(Text(line).cell_len <= columns for line in lines)
    assert (tuple(lines[0].split()) == row) is (columns == 400)


@pytest.mark.parametrize(("columns", "ids"), [(100, 0), (140, 1), (200, 2)])
def test_ids_give_way_before_names_and_urls(columns: int, ids: int) -> None:
    row = ("t" * 37, "i" * 35, "n" * 20, "u" * 50, "e" * 30)
    drawing = table(
        ("tenant", "id", "name", "url", "events"),
        [row],
        shorten=("name", "url", "events"),
        omit=("events",),
        ids=("tenant", "id"),
    )
    console = Console(width=columns, color_system=None)
    with console.capture() as capture:
        console.print(drawing, crop=False)
    assert tuple(capture.get().splitlines()[2].split()[:-1]) == row[2 - ids : 4]


@pytest.mark.slow
def test_main_lists_fit_100_columns_and_receipt_accepts_an_event_id(relay: Service, shell: Shell) -> None:
    name, event_type = "accounting-reconciliation-production-eu-west", "customer.subscription.trial_will_end.soon"
    url = receiver_url(relay, "/status/400?tenant=a-rather-long-query-value")
    shell.run_json("endpoints", "create", url, "--name", name, "--type", event_type)
    accepted = shell.run_json("send", event_type, "--key", "billing/2026-11/invoice-4711")
    shell.run("events", "show", accepted["event_id"], "--watch")
    receipt = shell.run_json("events", "show", accepted["event_id"])
    assert receipt["receipt_id"] == accepted["receipt_id"]
    for command, item in {
        ("endpoints", "list"): name[:20],
        ("events", "list"): receipt["receipt_id"],
        ("dlq", "list"): receipt["receipt_id"],
        ("deliveries", "list", "--endpoint", name): receipt["deliveries"][0]["id"],
        ("admin", "audit"): "endpoint.create",
    }.items():
        shown = run_on_terminal(shell, *command, columns=100)
        lines = Text.from_ansi(shown.replace("\r", "")).plain.splitlines()
        assert max(map(len, lines)) <= 100, shown
        assert len(next(line for line in lines if item in line).split()) >= 4, shown
