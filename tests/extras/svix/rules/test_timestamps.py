"""Svix's timestamps in RFC 3339 form."""

import pytest

from relay.extras.svix.rules.timestamps import to_rfc_3339


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("2024-2-9 1:02:03.5 UTC", "2024-02-09T01:02:03.5+00:00"),
        ("2016-12-31T23:59:60-0130", "2016-12-31T23:59:59.999999-01:30"),
        ("0000-01-01T00:00:00Z", "0001-01-02T00:00:00+00:00"),
        ("yesterday", "yesterday"),
    ],
)
def test_conversion(text, expected):
    assert to_rfc_3339(text) == expected
