"""Which secrets count as revoked after a series of changes."""

from relay.domain.auth.revocations import MAX_FIELDS, SECRET, Revocations
from relay.domain.auth.secret import Secret

ONE, TWO = Secret("one"), Secret("two")


def test_a_revocation_lasts_until_its_secret_is_set_again():
    revoked = Revocations().after_change({SECRET: {ONE, TWO}}, {SECRET: {TWO}})
    assert [revoked.has(SECRET, ONE), revoked.has(SECRET, TWO), revoked.has(("url",), ONE)] == [True, False, False]
    assert revoked.after_change({SECRET: {TWO}}, {SECRET: {TWO}}) == revoked
    assert revoked.after_change({}, {SECRET: {ONE}}) == Revocations()


def test_only_the_latest_fields_are_kept():
    paths = [("headers", str(number)) for number in range(MAX_FIELDS + 1)]
    revoked = Revocations().after_change({path: {ONE} for path in paths}, {})
    assert [path for path in paths if not revoked.has(path, ONE)] == paths[:1]
