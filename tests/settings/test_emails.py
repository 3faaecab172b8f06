"""Tests for the email settings."""

import pytest

from relay.settings import SettingsError, effective_settings, read

VALID = {"RELAY_SMTP_URL": "smtps://hunter2:hunter2@mail", "RELAY_EMAIL_FROM": '"Acme, Inc." <a@example.com>'}


def test_credentials_are_never_shown():
    assert "hunter2" not in f"{read(VALID)!r} {effective_settings(read(VALID))}"


@pytest.mark.parametrize(
    ("name", "value"),
    [
        *(("RELAY_SMTP_URL", url) for url in ("http://u:hunter2@m", "smtp://hunter2@m", "smtp://u:hunter2/x@m")),
        *(("RELAY_EMAIL_FROM", sender) for sender in ("", "Acme", "A\nB <a@b>", "A, B <a@b>")),
    ],
)
def test_invalid_value_is_rejected(name, value):
    with pytest.raises(SettingsError, match=name) as error:
        read({**VALID, name: value})
    assert "hunter2" not in str(error.value)
