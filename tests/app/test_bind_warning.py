"""A gateway says how to accept both address families."""

import pytest

from relay.app.service import warn_if_ipv6_only
from relay.settings import BindAddress


@pytest.mark.parametrize(("host", "expected"), [("::", [True]), ("*", []), ("::1", [])])
def test_only_the_ipv6_wildcard_gets_a_warning(host, expected):
    warnings = []
    warn_if_ipv6_only(BindAddress(host, 81), warnings.append)
    assert ["*:81" in each for each in warnings] == expected
