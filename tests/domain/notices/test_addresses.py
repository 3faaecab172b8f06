"""Tests for the validation of email addresses."""

import pytest

from relay.domain.notices.addresses import check_address


def test_domain_is_lowercased():
    assert check_address("O'Neil+x@Example.COM") == "O'Neil+x@example.com"


@pytest.mark.parametrize("text", ["", "a", "a@b\n", "a@b, c@d", "A <a@b>", "é@b", "a..b@c", "a@" + "b" * 253])
def test_invalid_address_is_rejected(text):
    with pytest.raises(ValueError, match="address"):
        check_address(text)
