"""`relay forward`'s arguments."""

import pytest

from relay.cli.main import main

TOPIC = "kafka://127.0.0.1:1/events"


@pytest.mark.parametrize(
    "arguments",
    [
        "amqp://user:hunter2@127.0.0.1:1/?queue=a",
        "amqp://user:hunter2?@127.0.0.1:1/?queue=a",
        "amqp://127.0.0.1:1/?exchange=a",
        "amqp://127.0.0.1:1/?queue=a --group a",
        "amqp://127.0.0.1:1/?queue=a --dead-letter amqp://localhost:1/%2F?routing_key=a",
        "redis://127.0.0.1:1",
        f"{TOPIC} --dead-letter kafka://localhost:1/events",
        f"{TOPIC} --type a --type-from body:a",
        f"{TOPIC} --type é",
        f"{TOPIC} --type-from a",
        f"{TOPIC} --id-prefix é",
    ],
)
def test_wrong_usage(arguments, capsys):
    assert main(["forward", *arguments.split()]) == 2
    assert "hunter2" not in capsys.readouterr().err
