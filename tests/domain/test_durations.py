import pytest

from relay.domain.durations import parse_duration, parse_form_duration, parse_seconds


@pytest.mark.parametrize(
    ("text", "seconds"),
    [("30s", 30), ("3d", 259_200), ("1h30m", 5400), ("1.1h", 3960), ("250ms", 0.25), ("2 Weeks", 1_209_600), ("0s", 0)],
)
def test_a_duration_has_units(text, seconds):
    assert parse_duration(text) == parse_seconds(text) == seconds


def test_only_an_option_in_seconds_takes_a_plain_number():
    assert (parse_duration("7"), parse_seconds("7"), parse_seconds("1e3")) == (None, 7, 1000)


@pytest.mark.parametrize("text", ["", "s", "3y", "6M", "-3d", "1h30", "1,5h", "3d!"])
def test_other_text_is_rejected(text):
    with pytest.raises(ValueError, match="duration"):
        parse_seconds(text)


def test_a_form_ignores_case():
    assert parse_form_duration("6M") == parse_form_duration("6 M") == 360
