"""The documentation's table of egress rejections matches the policy."""

from ipaddress import ip_network

import pytest

from relay.domain.egress.policy import EgressPolicy, check_address
from relay.domain.egress.rejection import EgressRejectionReason
from scripts.docs.rejections_table import BY_RANGE, FOR_DEVELOPMENT, reference

ROWS = {cells[1].strip("` "): cells[2:4] for line in reference().splitlines()[2:] if (cells := line.split("|"))}


def ranges(reason: EgressRejectionReason) -> list[str]:
    return [
        text for text in ROWS[reason][0].replace("`", "").replace(" ", "").split(",") if text[:1] in "0123456789abcdef:"
    ]


def test_every_reason_has_row() -> None:
    assert list(ROWS) == list(EgressRejectionReason)


@pytest.mark.parametrize(
    "reason", list(EgressRejectionReason)[list(EgressRejectionReason).index(EgressRejectionReason.UNSPECIFIED) :]
)
def test_each_range_is_rejected_and_allowed_as_documented(
    reason: EgressRejectionReason,
) -> None:
    allowed_by = ROWS[reason][1].strip()
    assert ranges(reason)
    for text in ranges(reason):
        network = ip_network(text)
        ip = str(network[network.num_addresses // 2])
        rejection = check_address(EgressPolicy(), ip)
        assert rejection is not None
        if rejection.reason is not reason:
            continue  # Another row's range overlaps this one.
        by_switch = check_address(EgressPolicy(allow_private=True), ip) is None
        by_range = check_address(EgressPolicy(allow_cidrs=(network,)), ip) is None
        by_address = check_address(EgressPolicy(allow_cidrs=(ip_network(ip),)), ip) is None
        assert by_switch is (allowed_by == FOR_DEVELOPMENT)
        assert by_address is ("RELAY_EGRESS_ALLOW_CIDRS" in allowed_by)
        if reason is not EgressRejectionReason.METADATA:
            assert by_range is (allowed_by in (FOR_DEVELOPMENT, BY_RANGE))
