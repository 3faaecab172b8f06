"""Validation of source names, key names and tenant ids."""

from collections.abc import Callable

import pytest
from hypothesis import given
from hypothesis import strategies as st

from relay.domain.auth.credentials import KEY_ACTOR_PREFIX
from relay.domain.auth.source_names import InvalidName, check_name, check_source_name, check_tenant_id, tenant_partition

VALID = [
    (check_source_name, ["a", "billing", "eu/billing-2.prod", "A_b", "x" * 100]),
    (check_name, ["ci", "deploy of the shop", "Zoë", "x" * 100]),
    (check_tenant_id, ["acct_a", "acct_Acme-1_x", "acct_" + "x" * 64]),
]
INVALID = [
    (check_source_name, ["", "-a", "a-", "a b", "key:a", "a\n", "é", "x" * 101, "a\0b"]),
    (check_name, ["", " a", "a ", "a\nb", "a\0b", "x" * 101, "\ud800"]),
    (check_tenant_id, ["", "acct_", "acme", "acct_a b", "acct_" + "x" * 65, "ACCT_a", "acct_a\n"]),
]
Check = Callable[[str], str]


@pytest.mark.parametrize(("check", "text"), [(check, text) for check, texts in VALID for text in texts])
def test_valid_name_is_unchanged(check: Check, text: str) -> None:
    assert check(text) == text


@pytest.mark.parametrize(("check", "text"), [(check, text) for check, texts in INVALID for text in texts])
def test_invalid_name_is_rejected(check: Check, text: str) -> None:
    with pytest.raises(InvalidName):
        check(text)


@given(st.text())
def test_source_name_cannot_use_key_prefix(text: str) -> None:
    with pytest.raises(InvalidName):
        check_source_name(KEY_ACTOR_PREFIX + text)


def test_partition_is_derived_from_tenant_id() -> None:
    assert tenant_partition("acct_default") == 6
    assert {tenant_partition(f"acct_{n}") for n in range(1000)} == set(range(16))
