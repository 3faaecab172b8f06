"""Tests for the short labels of errors."""

from relay.domain.delivery.request import ErrorClass
from relay.domain.endpoints.error_labels import error_label


def test_only_an_unknown_error_gets_the_default():
    labels = [error_label(each, "?") for each in ("http_503", ErrorClass.DNS_FAILED.value, "future")]
    assert [each == "?" for each in labels] == [False, False, True]
    assert "503" in labels[0]
