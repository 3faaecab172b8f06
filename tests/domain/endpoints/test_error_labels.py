"""Tests for the short labels of errors."""

from relay.domain.delivery.request import ErrorClass
from relay.domain.endpoints.error_labels import error_label


def test_only_an_internal_error_gets_the_default():
    labels = [error_label(each, "?") for each in ("http_503", ErrorClass.DNS_FAILED.value, "lease_expired")]
    assert [each == "?" for each in labels] == [False, False, True]
    assert "503" in labels[0]


def test_an_unknown_error_is_its_own_label():
    assert error_label("future") == "future"
