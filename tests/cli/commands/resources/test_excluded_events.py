"""A terminal must choose what to do with the events that a narrowed subscription excludes."""

import pytest

from tests.cli.conftest import run_on_terminal


@pytest.mark.parametrize(
    ("name", "typed", "flags", "is_canceled"),
    [
        ("asked-cancel", b"\ndrop\n", (), True),
        ("asked-send", b"send\n", (), False),
        ("flagged", None, ("--cancel-excluded",), True),
        ("scripted", None, (), False),
    ],
)
def test_excluded_events_are_canceled_only_by_choice(shell, name, typed, flags, is_canceled):
    shell.run_json("endpoints", "create", "http://127.0.0.1:1/", "--name", name, "--event-type", f"{name}.*")
    shell.run_json("endpoints", "pause", name)
    receipt = shell.run_json("send", f"{name}.dropped")["receipt_id"]
    update = ("endpoints", "update", name, "--event-type", f"{name}.kept", *flags)
    if typed:
        run_on_terminal(shell, *update, typed=typed)
    else:
        shell.run_json(*update)
    assert shell.run_json("endpoints", "show", name)["event_types"] == [f"{name}.kept"]
    deliveries = shell.run_json("events", "show", receipt)["deliveries"]
    assert [each["canceled"] for each in deliveries if each["consumer"] == name] == [is_canceled]
    prompt = run_on_terminal(shell, "endpoints", "delete", name, typed=b"y\n").partition("[y/N]")[0]
    assert ("1" in prompt.split()) is not is_canceled


def test_a_terminal_can_decline_the_whole_change(shell):
    shell.run_json("endpoints", "create", "http://127.0.0.1:1/", "--name", "declined", "--event-type", "declined.*")
    shell.run_json("endpoints", "pause", "declined")
    shell.run_json("send", "declined.dropped")
    run_on_terminal(shell, "endpoints", "update", "declined", "--event-type", "declined.kept", typed=b"cancel\nabort\n")
    assert shell.run_json("endpoints", "show", "declined")["event_types"] == ["declined.*"]
