"""What a destination's deliveries carry."""

import pytest

from tests.support.deliveries import destination


@pytest.mark.parametrize(
    ("send_envelope", "organization", "expected"), [(True, None, True), (False, None, False), (True, "acct_a", False)]
)
def test_customer_never_gets_the_envelope(send_envelope, organization, expected):
    assert destination(send_envelope=send_envelope, organization=organization).gets_envelope is expected
