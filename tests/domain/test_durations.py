import pytest

from relay.domain.durations import BareNumbers, parse_duration


@pytest.mark.parametrize(
    ("text", "seconds"),
    [("30s", 30), ("3D", 259_200), ("1h30m", 5400), ("1.1h", 3960), ("250ms", 0.25), ("2 Weeks", 1_209_600), ("0s", 0)],
)
def test_a_duration_has_units(text, seconds):
    assert [parse_duration(text, bare) for bare in BareNumbers] == [seconds] * len(BareNumbers)


@pytest.mark.parametrize(
    ("bare", "accepted"),
    [
        (BareNumbers.for_field("timeout_seconds"), ["0", "0.5", "3599", "3600"]),
        (BareNumbers.for_field("max_age_seconds"), ["0", "3600"]),
        (BareNumbers.NONE, []),
    ],
)
def test_a_bare_number_is_accepted_or_shown_with_a_unit(bare, accepted):
    for text in ("0", "0.5", "3599", "3600"):
        if text in accepted:
            assert parse_duration(text, bare) == float(text)
        else:
            with pytest.raises(ValueError, match=f"{text}s"):
                parse_duration(text, bare)


@pytest.mark.parametrize("text", ["", "s", "3y", "6M", "6 M", "1.5M", "1h30M", "-3d", "1h30", "1,5h", "3d!", "nan"])
def test_other_text_is_rejected(text):
    with pytest.raises(ValueError, match="30"):
        parse_duration(text, BareNumbers.ALL)
