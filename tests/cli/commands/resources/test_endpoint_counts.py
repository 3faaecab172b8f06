"""On a terminal, the endpoint commands say how many events wait, are missing or were dismissed."""

import re
import shlex

from relay.domain.endpoints.health import MAX_BACKLOG_COUNT
from tests.cli.conftest import Shell, run_on_terminal
from tests.cli.scripted_api import scripted


def create(shell, name):
    options = ("--name", name, "--event-type", name, "--when-disabled", "skip")
    return shell.run_json("endpoints", "create", "http://127.0.0.1:1/", *options)


def send_three(shell, event_type):
    for _ in range(3):
        shell.run_json("send", event_type)


def skip_three(relay, shell, name):
    """Leave an active endpoint that failed one event, and then skipped three."""
    options = ("--name", name, "--event-type", name, "--when-disabled", "skip")
    shell.run_json("endpoints", "create", f"{relay.started['receiver']}/status/410", *options)
    shell.run("events", "show", shell.run_json("send", name)["receipt_id"], "--watch")
    send_three(shell, name)
    shell.run_json("endpoints", "resume", name)


def test_resumed_endpoint_shows_its_missing_events_and_their_recovery(relay, shell):
    skip_three(relay, shell, "resumed-skipper")
    text = run_on_terminal(shell, "endpoints", "show", "resumed-skipper", columns=40)
    assert re.search(r"^skipped +3\b", text, re.MULTILINE)
    [recover] = re.findall(r"`relay (recover .*)`", text)
    assert shell.run_json(*shlex.split(recover), "--dry-run")["count"] == 4


def test_dismissing_counts_the_skipped_events(relay, shell):
    skip_three(relay, shell, "dismisser")
    assert "4" in run_on_terminal(shell, "endpoints", "dismiss", "dismisser", "--failed", typed=b"n\n").split()
    # The question and the result both have the number.
    assert run_on_terminal(shell, "endpoints", "dismiss", "dismisser", typed=b"y\n").split().count("3") == 2
    assert "0" in run_on_terminal(shell, "endpoints", "dismiss", "dismisser", "--yes").split()
    assert shell.run_json("endpoints", "dismiss", "dismisser", "--failed")["dismissed"] == 1


def test_dismissing_counts_the_events_that_passed_a_turned_off_endpoint(shell):
    create(shell, "turned-off")
    shell.run_json("endpoints", "disable", "turned-off")
    send_three(shell, "turned-off")
    shell.run_json("endpoints", "resume", "turned-off")
    assert run_on_terminal(shell, "endpoints", "dismiss", "turned-off", typed=b"y\n").split().count("3") == 2


def test_dead_letter_commands_say_what_they_leave_out(relay, shell):
    skip_three(relay, shell, "left-out")
    for command in (
        ("dlq", "list"),
        ("dlq", "discard", "--dry-run"),
        ("events", "resend", "--state", "dead", "--dry-run"),
    ):
        assert "endpoint_disabled" in run_on_terminal(shell, *command, "--type", "left-out")
    assert shell.run_json("dlq", "discard", "--dry-run", "--type", "left-out")["count"] == 1
    assert shell.run_json("dlq", "discard", "--dry-run", "--endpoint", "left-out")["count"] == 4


def test_pausing_counts_the_waiting_events(shell):
    create(shell, "holder")
    shell.run_json("endpoints", "pause", "holder")
    send_three(shell, "holder")
    notes = run_on_terminal(shell, "endpoints", "pause", "holder").partition("relay: ")[2]
    assert "3" in notes.split()


def test_capped_count_is_not_shown_as_exact(shell):
    endpoint = create(shell, "capped")
    health = {"pending": MAX_BACKLOG_COUNT, "scheduled": MAX_BACKLOG_COUNT - 1}
    with scripted(lambda _: (200, endpoint | health)) as api:
        text = run_on_terminal(Shell(RELAY_URL=api.url), "endpoints", "show", endpoint["id"])
    fields = dict(re.findall(r"^(pending|scheduled) +(.*\S)", text, re.MULTILINE))
    assert fields["scheduled"].isdigit()
    assert not fields["pending"].replace(",", "").isdigit()
