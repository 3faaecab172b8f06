"""Svix-format ids."""

import re
from uuid import UUID

import pytest
from hypothesis import given
from hypothesis import strategies as st

from relay.domain.auth.references import UidOrId, check_stored_uid, check_uid, names_tenant
from relay.domain.auth.source_names import InvalidName
from relay.domain.svix import ids

FROM_SVIX = "app_1srOrx2ZWZBpBUvZwXKQmoEYga2"


@given(st.uuids(), st.uuids())
def test_ids_are_reversible_and_keep_their_order(first, second):
    encoded = ids.encode(ids.MESSAGE, first)
    assert re.fullmatch("msg_[0-9A-Za-z]{27}", encoded)
    assert ids.decode(ids.MESSAGE, encoded) == first
    assert (encoded < ids.encode(ids.MESSAGE, second)) == (first < second)


@pytest.mark.parametrize("text", ["", "app_", "app_" + "0" * 26, "app_" + "0" * 28, "msg_" + "0" * 27, FROM_SVIX])
def test_other_text_holds_no_uuid(text):
    assert ids.decode(ids.APPLICATION, text) is None


def test_application_id_leads_back_to_its_customer():
    tenant = f"acct_{UUID(int=2**127).hex}"
    application = ids.application_id(tenant)
    assert ids.customer_references(application) == (application, tenant)
    assert ids.application_id(tenant, FROM_SVIX) == FROM_SVIX
    assert ids.customer_references(FROM_SVIX) == (FROM_SVIX,)
    assert ids.application_id("acct_chosen") == "acct_chosen"


def test_only_an_application_lookup_reads_a_tenant_id_as_a_uid():
    (lookup,) = ids.customer_lookups("acct_x")
    assert (lookup, str(lookup)) == (UidOrId("acct_x"), "acct_x")
    assert not names_tenant("acct_x", "acct_y", "acct_x")
    assert names_tenant("x", "acct_y", "x")


def test_stored_uid_can_look_like_a_tenant_id():
    assert check_stored_uid("acct_1Nv0abc") == "acct_1Nv0abc"
    with pytest.raises(InvalidName):
        check_stored_uid("acct_a/b")


def test_new_uid_cannot_look_like_an_id():
    with pytest.raises(InvalidName):
        check_uid("acct_1Nv0abc")
