"""The rules for an event's channels."""

import pytest

from relay.domain.events.channels import InvalidChannels, check_channels, split_channels
from relay.domain.events.idempotency import content_fingerprint, has_same_content


def test_spaces_and_duplicates_do_not_count():
    assert check_channels(split_channels(b"e, d ,\tc,b,a,e")) == tuple("edcba")


@pytest.mark.parametrize("header", [b"", b"a,", b"a b", b"a\n", b"\xe9", b"a" * 257, b"a,b,c,d,e,f"])
def test_invalid_channels(header):
    with pytest.raises(InvalidChannels):
        check_channels(split_channels(header))


def test_channels_extend_a_fingerprint():
    plain, one, reordered, other = (
        content_fingerprint("a", bytes(32), each) for each in ([], ["a", "b"], ["b", "a"], ["ab"])
    )
    assert one == reordered != other
    assert has_same_content(plain, one)
    assert not has_same_content(plain, content_fingerprint("b", bytes(32)))
