"""Tests for the rules of tenants."""

import pytest

from relay.domain.auth.audit import FieldChange, tenant_changes
from relay.domain.auth.references import is_reference
from relay.domain.auth.tenants import (
    AllTenants,
    InvalidTenant,
    TenantConfig,
    TenantKind,
    check_config,
    covers_tenant,
    initial_config,
    nest_limits,
)

CUSTOMER = {"kind": TenantKind.CUSTOMER, "parent": "acct_org"}


def test_references():
    assert all(map(is_reference, ["acct_a", "cus_42", "a@b.example", "auth0|7", "x" * 256]))
    assert not any(map(is_reference, ["", "*", ".", "..", "acct_", "acct_a.b", "a/b", "a b", "a\n", "é", "x" * 257]))


@pytest.mark.parametrize(
    ("settings", "field"),
    [
        ({"kind": TenantKind.CUSTOMER}, "kind"),
        ({"parent": "acct_org"}, "kind"),
        ({"uid": "x"}, "uid"),
        ({"chat_transformation": "code"}, "chat_transformation"),
        ({**CUSTOMER, "endpoint_defaults": {}}, "endpoint_defaults"),
        ({**CUSTOMER, "operational_events": True}, "operational_events"),
    ],
)
def test_setting_that_does_not_fit_the_kind(settings, field):
    with pytest.raises(InvalidTenant) as raised:
        check_config(TenantConfig("name", **settings))
    assert raised.value.field == field


def test_audit_log_omits_metadata():
    old, new = TenantConfig("a", **CUSTOMER), check_config(TenantConfig("a", **CUSTOMER, uid="x", metadata={"k": 1}))
    assert tenant_changes(old, new) == (FieldChange("uid", False, None, "x"), FieldChange("metadata", True))


def test_limits_are_nested_only_if_given():
    assert nest_limits({"name": "Bolt", "max_endpoints": None}) == {"name": "Bolt", "limits": {"max_endpoints": None}}
    assert nest_limits({"name": "Bolt"}) == {"name": "Bolt"}


def test_audit_log_tells_true_from_one_in_an_array():
    old, new = TenantConfig("a", metadata={"k": [1]}), TenantConfig("a", metadata={"k": [True]})
    assert tenant_changes(old, new) == (FieldChange("metadata", True),)


@pytest.mark.parametrize(("kind", "is_restricted"), [(TenantKind.ORGANIZATION, True), (TenantKind.STANDARD, False)])
def test_new_organization_restricts_its_customers_keys(kind, is_restricted):
    assert initial_config("Acme", kind).restrict_customer_keys is is_restricted


@pytest.mark.parametrize(
    ("scope", "expected"),
    [
        ("acct_org", {"acct_org"}),
        ("acct_ada", {"acct_ada"}),
        (AllTenants("acct_org"), {"acct_org", "acct_ada"}),
        (AllTenants(None), {"acct_org", "acct_ada", "acct_other", "acct_zed"}),
    ],
)
def test_tenants_that_a_scope_covers(scope, expected):
    parents = {"acct_org": None, "acct_ada": "acct_org", "acct_other": None, "acct_zed": "acct_other"}
    assert {tenant for tenant, parent in parents.items() if covers_tenant(scope, tenant, parent)} == expected
