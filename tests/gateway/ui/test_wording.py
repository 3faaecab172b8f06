from types import SimpleNamespace

import pytest

from relay.domain.delivery.lifecycle import DeadReason
from relay.gateway.ui import wording


@pytest.mark.parametrize(
    ("description", "name", "url", "label"),
    [
        ("Billing", "ledger", "https://example.com/hooks", "Billing"),
        ("", "ledger", "https://example.com/hooks", "ledger"),
        ("", "example-com-9ca10f", "https://example.com/hooks", "example.com/hooks"),
        ("", "example-com-9ca10f", "https://example.com/hooks?token=abc", "example.com/hooks?token=***"),
        ("", "slack-9ca10f", "slack://T0123/B0456", "slack://T0123/B0456"),
        ("", "pull-9ca10f", "", "pull-9ca10f"),
    ],
)
def test_endpoint_label_prefers_what_a_person_wrote(description, name, url, label):
    assert wording.endpoint_label(SimpleNamespace(description=description, name=name, url=url)) == label


@pytest.mark.parametrize(
    ("seconds", "text"),
    [
        (0, "0 seconds"),
        (0.25, "250 ms"),
        (1, "1 second"),
        (2.5, "2.5 seconds"),
        (90, "1 minute 30 seconds"),
        (5400, "1 hour 30 minutes"),
        (432_000, "5 days"),
    ],
)
def test_duration_uses_human_units(seconds, text):
    assert wording.duration(seconds) == text


def test_every_dead_letter_reason_has_its_own_label():
    assert len({wording.error_label(each, "") for each in DeadReason} - {""}) == len(DeadReason)
