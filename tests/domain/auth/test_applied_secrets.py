"""Tests for the record of the secrets that an apply set."""

from relay.domain.auth.applied_secrets import AppliedSecrets
from relay.domain.auth.revocations import MAX_FIELDS, SECRET
from relay.domain.auth.secret import Secret

ONE, TWO = {Secret("one")}, {Secret("two")}


def test_an_apply_replaces_only_the_fields_that_it_states():
    applied = AppliedSecrets().after_apply({SECRET: ONE, ("url",): ONE}).after_apply({SECRET: TWO})
    assert applied.matches(SECRET, TWO)
    assert not applied.matches(SECRET, ONE)
    assert applied.matches(("url",), ONE)


def test_only_the_latest_fields_are_kept():
    headers = {("headers", str(number)): ONE for number in range(MAX_FIELDS)}
    applied = AppliedSecrets().after_apply(headers).after_apply({SECRET: ONE})
    assert not applied.knows(("headers", "0"))
    assert applied.knows(("headers", "1"))
    assert applied.knows(SECRET)
