"""An apply sets a secret only if the file's value has changed, so it never undoes a rotation."""

from itertools import permutations

import pytest

from relay.extras.config_files.services.writing import MAX_ATOMIC_CHANGES
from tests.extras.config_files.applying import URL, apply, export, forget_applies
from tests.services.endpoints.editing import change, destination
from tests.services.sources.management import authenticate
from tests.services.sources.vendor_sources import secrets
from tests.store.harness import TENANT
from tests.support.backfills import run_backfill

ONE, TWO, THREE, FOUR = ("whsec_" + letter * 32 for letter in "ABCD")
ENTRIES = {"sources": {"provider": "stripe"}, "endpoints": {"url": URL}}
both_sections = pytest.mark.parametrize("section", ENTRIES)


@pytest.fixture
async def harness(harness):
    await authenticate(harness)
    return harness


async def find(harness, section, name="a"):
    listed = (await harness.get(f"/v1/{section}")).json()["data"]
    return next(each for each in listed if each["name"] == name)


async def rotate(harness, section, secret, name="a", **fields):
    action = "rotate" if section == "sources" else "rotate-secret"
    path = f"/v1/{section}/{(await find(harness, section, name))['id']}/{action}"
    assert (await harness.send("POST", path, {"secret": secret, **fields})).status == 200


async def current_secret(harness, section, name="a"):
    owner = await find(harness, section, name)
    if section == "sources":
        return (await secrets(harness, owner))[0]
    return (await destination(harness, owner)).secret.expose()


async def current_token(harness):
    (endpoint,) = await harness.api.state.deps.endpoints.list(TENANT, limit=1)
    return endpoint.config.headers["Authorization"]


def file_with(section, secret):
    return {section: {"a": ENTRIES[section] | {"secret": secret}}}


def file_with_token(token, url=URL):
    return {"endpoints": {"a": {"url": url, "headers": {"Authorization": token}}}}


@pytest.mark.parametrize("handler_fields", [{}, {"secret": ONE}, {"source": "payments", "secret": ONE}])
@pytest.mark.parametrize("order", list(permutations(["sources", "endpoints", "rotation"])), ids="-".join)
async def test_separate_files_change_nothing_in_any_order_around_a_rotation(harness, order, handler_fields):
    handler = {
        "headers": {"Authorization": "hunter"},
        "filter": {"data": {"livemode": True}},
        "event_types": ["stripe.invoice.*"],
        "ordering": "key",
    }
    files = {
        "sources": {"sources": {"payments": {"provider": "stripe", "secret": ONE, "forward_to": URL}}},
        "endpoints": {"endpoints": {"payments": handler | handler_fields, "ledger": {"url": URL, "secret": THREE}}},
    }
    for config in files.values():
        assert (await harness.send("POST", "/v1/config/apply", {"config": config})).status == 200
    before = await export(harness)
    assert before["endpoints"]["payments"]["ordering"] == "key"

    for step in order:
        if step == "rotation":
            await rotate(harness, "sources", TWO, "payments")
            await rotate(harness, "endpoints", FOUR, "ledger")
        else:
            assert await apply(harness, files[step]) == []
    for step in order:
        if step != "rotation":
            assert await apply(harness, files[step]) == []

    assert await export(harness) == before
    assert await secrets(harness, await find(harness, "sources", "payments")) == [TWO, ONE]
    assert await current_secret(harness, "endpoints", "payments") == TWO
    assert await current_secret(harness, "endpoints", "ledger") == FOUR


async def test_a_handlers_file_neither_reports_nor_resets_what_forward_to_chose(harness):
    sources = {"sources": {"a": {"provider": "stripe", "secret": ONE, "forward_to": URL}}}
    handler = {"endpoints": {"a": {"ordering": "key"}}}
    for config in (sources, handler):
        applied = (await harness.send("POST", "/v1/config/apply", {"config": config})).json()

    assert (applied["omitted"], applied["warnings"]) == ([], [])
    assert await apply(harness, handler, reset_omitted=True) == []


async def test_a_handlers_file_does_not_undo_the_rotation_in_its_sources_file(harness):
    source = {"provider": "stripe", "forward_to": URL}
    handler_file = {"endpoints": {"a": {"secret": ONE}}}
    for config in (
        {"sources": {"a": source | {"secret": ONE}}},
        handler_file,
        {"sources": {"a": source | {"secret": TWO}}},
    ):
        assert (await harness.send("POST", "/v1/config/apply", {"config": config})).status == 200
    assert await apply(harness, handler_file) == []
    assert await current_secret(harness, "endpoints") == TWO


@pytest.mark.parametrize("handlers", [{}, {"a": {"description": "Payments"}}])
async def test_forward_to_does_not_undo_the_rotation_of_its_handlers_secret(harness, handlers):
    config = {"sources": {"a": {"provider": "stripe", "secret": ONE, "forward_to": URL}}, "endpoints": handlers}
    await harness.send("POST", "/v1/config/apply", {"config": config})
    await rotate(harness, "endpoints", TWO)

    result = (await harness.send("POST", "/v1/config/apply", {"config": config})).json()

    assert (result["changes"], result["kept"]) == ([], [["endpoints", "a"]])
    assert await current_secret(harness, "endpoints") == TWO
    assert await apply(harness, config | {"endpoints": {"a": {"sign_as_vendor": True}}}) == ["change endpoints a"]
    assert await current_secret(harness, "endpoints") == ONE


async def test_a_handlers_file_can_take_the_new_secret_before_its_sources_file(harness):
    source = {"provider": "stripe", "forward_to": URL}
    await harness.send("POST", "/v1/config/apply", {"config": {"sources": {"a": source | {"secret": ONE}}}})
    await apply(harness, {"endpoints": {"a": {"secret": TWO}}})

    assert await apply(harness, {"sources": {"a": source | {"secret": ONE}}}) == []
    await harness.send("POST", "/v1/config/apply", {"config": {"sources": {"a": source | {"secret": TWO}}}})

    assert await current_secret(harness, "endpoints") == TWO
    assert (await find(harness, "endpoints"))["sign_as_vendor"]


async def test_forward_to_alone_neither_resets_nor_reports_its_handlers_options(harness):
    sources = {"sources": {"a": {"provider": "token", "forward_to": URL}}}
    await harness.send("POST", "/v1/config/apply", {"config": sources | {"endpoints": {"a": {"description": "x"}}}})
    assert await apply(harness, sources, reset_omitted=True) == []
    assert (await harness.send("POST", "/v1/config/apply", {"config": sources})).json()["omitted"] == []
    assert await apply(harness, {"endpoints": {"a": {}}}) == ["change endpoints a"]


@both_sections
@pytest.mark.parametrize("is_recorded", [True, False])
async def test_rotations_outlast_the_file_until_its_secret_changes(harness, section, is_recorded):
    await harness.send("POST", "/v1/config/apply", {"config": file_with(section, ONE)})
    if not is_recorded:
        await forget_applies(harness)
    await rotate(harness, section, TWO)
    await rotate(harness, section, THREE)

    for _ in range(2):
        result = (await harness.send("POST", "/v1/config/apply", {"config": file_with(section, ONE)})).json()
        assert (result["changes"], result["kept"]) == ([], [[section, "a"]])
    assert await current_secret(harness, section) == THREE

    assert await apply(harness, file_with(section, FOUR)) == [f"change {section} a"]
    assert await current_secret(harness, section) == FOUR


@both_sections
async def test_a_file_that_caught_up_with_one_rotation_does_not_undo_the_next(harness, section):
    await harness.send("POST", "/v1/config/apply", {"config": file_with(section, ONE)})
    await rotate(harness, section, TWO)
    assert await apply(harness, file_with(section, TWO)) == []
    await rotate(harness, section, THREE)
    assert await apply(harness, file_with(section, TWO)) == []


@both_sections
async def test_without_a_record_a_secret_that_an_apply_changed_last_is_replaced(harness, section):
    await harness.send("POST", "/v1/config/apply", {"config": file_with(section, ONE)})
    await rotate(harness, section, TWO)
    await apply(harness, file_with(section, THREE))
    await forget_applies(harness)
    assert await apply(harness, file_with(section, FOUR)) == [f"change {section} a"]


@both_sections
async def test_the_first_apply_replaces_the_secret_that_an_owner_was_created_with(harness, section):
    await harness.send("POST", f"/v1/{section}", ENTRIES[section] | {"name": "a", "secret": ONE})
    assert await apply(harness, file_with(section, TWO)) == [f"change {section} a"]


@both_sections
async def test_a_secret_of_unknown_origin_stays(harness, section):
    for secret in (ONE, TWO):
        await harness.send("POST", "/v1/config/apply", {"config": file_with(section, secret)})
    await forget_applies(harness)
    await harness.sql("update secrets set applied_fields = null")
    assert await apply(harness, file_with(section, THREE)) == []
    assert await current_secret(harness, section) == TWO


async def upgrade(harness):
    """Leave only the audit log to show what the applies did, and run the upgrade's backfill."""
    await forget_applies(harness)
    await harness.sql("update secrets set applied_fields = null")
    await run_backfill(harness, "applied_secrets")


@both_sections
@pytest.mark.parametrize("rotated", ["never", "before the upgrade", "after the upgrade"])
async def test_the_upgrade_finds_the_signing_secrets_that_an_apply_set(harness, section, rotated):
    for secret in (ONE, TWO):
        await harness.send("POST", "/v1/config/apply", {"config": file_with(section, secret)})
    if rotated == "before the upgrade":
        await rotate(harness, section, THREE)
    await upgrade(harness)
    if rotated == "after the upgrade":
        await rotate(harness, section, THREE)

    await apply(harness, file_with(section, FOUR))

    assert await current_secret(harness, section) == (FOUR if rotated == "never" else THREE)


CREDENTIALS = {
    "header": lambda token: {"headers": {"Authorization": token}},
    "url": lambda token: {"url": f"{URL}?token={token}"},
    "oauth2": lambda token: {"oauth2": {"token_url": URL, "client_id": "relay", "client_secret": token}},
    "variable": lambda token: {
        "transformation": {"code": "function handler(w) { return w }", "variables": {"API_TOKEN": token}}
    },
}


@pytest.mark.parametrize("fields_with", CREDENTIALS.values(), ids=CREDENTIALS)
@pytest.mark.parametrize("is_last_by_apply", [True, False])
async def test_the_upgrade_finds_the_credentials_that_an_apply_set(harness, fields_with, is_last_by_apply):
    def file(token):
        return {"endpoints": {"a": {"url": URL} | fields_with(token)}}

    await apply(harness, file("hunter1"))
    endpoint = await find(harness, "endpoints")
    await change(harness, endpoint, **fields_with("hunter2"))
    assert await apply(harness, file("hunter3")) == ["change endpoints a"]
    if not is_last_by_apply:
        await change(harness, endpoint, **fields_with("hunter4"))
        await change(harness, endpoint, **fields_with("hunter5"))
    await upgrade(harness)

    assert bool(await apply(harness, file("hunter6"))) == is_last_by_apply


async def test_a_revoked_secret_in_between_does_not_make_the_stale_one_look_new(harness):
    await apply(harness, file_with("endpoints", ONE))
    await rotate(harness, "endpoints", TWO)
    await rotate(harness, "endpoints", THREE)
    await rotate(harness, "endpoints", FOUR, overlap_seconds=0)
    for secret in (TWO, ONE):
        assert await apply(harness, file_with("endpoints", secret)) == []


async def test_a_file_can_return_to_its_secret_after_it_asked_for_a_key_pair(harness):
    shared = {"url": URL, "signature": "svix", "secret": ONE}
    key_pair = {"url": URL, "signature": "svix", "key_type": "ed25519"}
    for entry in (shared, key_pair, shared):
        assert await apply(harness, {"endpoints": {"a": entry}}) != []
    assert await current_secret(harness, "endpoints") == ONE


@pytest.mark.parametrize("is_recorded", [True, False])
async def test_a_credential_that_was_replaced_twice_stays(harness, is_recorded):
    await apply(harness, file_with_token("hunter1"))
    if not is_recorded:
        await forget_applies(harness)
    for token in ("hunter2", "hunter3"):
        await change(harness, await find(harness, "endpoints"), headers={"Authorization": token})

    for token in ("***", "hunter1", "***", "hunter1"):
        assert await apply(harness, file_with_token(token)) == []
    assert await current_token(harness) == "hunter3"

    assert await apply(harness, file_with_token("hunter4")) == ["change endpoints a"]
    assert await current_token(harness) == "hunter4"


async def test_a_stale_credential_fails_after_the_endpoint_moved_with_a_new_one(harness):
    await apply(harness, file_with_token("hunter1"))
    moved = {"url": "https://new.example.com/hooks", "headers": {"Authorization": "hunter2"}}
    await change(harness, await find(harness, "endpoints"), **moved)
    assert set(await apply(harness, file_with_token("hunter1"))) == {"/config/endpoints/a"}
    assert await apply(harness, file_with_token("hunter1", moved["url"])) == []


async def test_a_file_restores_its_url_if_no_other_token_took_its_place(harness):
    config = {"endpoints": {"a": {"url": f"{URL}?token=hunter"}}}
    await apply(harness, config)
    await change(harness, await find(harness, "endpoints"), url="https://tunnel.example.com/hooks")
    assert await apply(harness, config) == ["change endpoints a"]


async def test_a_repeated_apply_sets_the_secret_that_an_interrupted_one_did_not_reach(harness):
    await apply(harness, file_with("endpoints", ONE))
    # The entry's new description ends the first transaction, and its rotation fails in the second.
    config = {
        "event_types": {f"type{number}": {} for number in range(MAX_ATOMIC_CHANGES - 1)},
        "endpoints": {"a": {"url": URL, "secret": TWO, "description": "Edited"}},
    }
    await harness.sql("alter table endpoints add constraint no_rotation check (previous_secret_id is null)")
    assert (await harness.send("POST", "/v1/config/apply", {"config": config})).status >= 500
    await harness.sql("alter table endpoints drop constraint no_rotation")
    assert (await find(harness, "endpoints"))["description"] == "Edited"

    assert await apply(harness, config) == ["change endpoints a"]
    assert await current_secret(harness, "endpoints") == TWO
