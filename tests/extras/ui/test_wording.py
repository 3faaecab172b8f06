from types import SimpleNamespace

import pytest

from relay.domain.durations import parse_duration
from relay.extras.ui import wording
from relay.wording.durations import format_duration


@pytest.mark.parametrize(
    ("description", "name", "url", "label"),
    [
        ("Billing", "ledger", "https://example.com/hooks", "Billing"),
        ("", "ledger", "https://example.com/hooks", "ledger"),
        ("", "orders-202401", "https://example.com/hooks", "orders-202401"),
        ("", "example.com-9ca10f", "https://example.com/hooks", "example.com/hooks"),
        ("", "example.com-9ca10f", "https://example.com/hooks?token=abc", "example.com/hooks?token=***"),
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


@pytest.mark.parametrize(
    ("seconds", "text"),
    [
        (0, "0 seconds"),
        (263_520.0, "3 days 1 hour 12 minutes"),
        (60.1, "1 minute 0.1 seconds"),
        (1e-05, "0.00001 seconds"),
        (315_360_000, "3650 days"),
    ],
)
def test_exact_duration_can_be_typed_back(seconds, text):
    assert (wording.exact_duration(seconds), parse_duration(text)) == (text, seconds)


def test_measured_durations_spell_out_hours_and_days():
    assert [format_duration(hours * 3_600_000) for hours in (2.5, 72)] == ["2.5 hours", "3 days"]


def test_each_source_of_one_key_has_its_own_choice():
    sources = ("key:backend", "org:backend", "operator:backend")
    assert len(set(map(wording.source_choice, sources))) == len(sources)
