"""Repeated imports from a source that changes. An import must never leave Relay sending to the wrong place."""

import asyncio
import base64
import json
import random
from contextlib import suppress
from itertools import count

import httpx
import pytest

from relay.command_errors import CommandFailed
from relay.extras.svix.importer.fields import PLACEHOLDER_NAME
from relay.extras.svix.importer.rejected_values import PLACEHOLDER_URL
from tests.extras.svix.api.deliveries import (
    SECRET,
    URL,
    change_natively,
    eventually,
    native_endpoint,
    post_event,
    recover,
)
from tests.extras.svix.api.harness import DEADLINE
from tests.extras.svix.importer.source import CREATED_AT, Source

pytestmark = pytest.mark.slow

REJECTED_URL = "ftp://127.0.0.1/hook"
NEW_SECRET = "whsec_" + base64.b64encode(bytes(range(24))).decode()
TRANSFORMATION = {"enabled": True, "code": "function misnamed(webhook) { return webhook; }"}
# The first test vector of RFC 8032.
_PUBLIC = bytes.fromhex("d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a")
_SEED = bytes.fromhex("9d61b19deffd5a60ba844af492ec2cc44449c5697b326919703bac031cae7f60")
PRIVATE_KEY = "whsk_" + base64.b64encode(_SEED + _PUBLIC).decode()
PUBLIC_KEY = "whpk_" + base64.b64encode(_PUBLIC).decode()
GAPS = [{"sensitive": ["Authorization"]}, {"key": PUBLIC_KEY}, {"transformation": TRANSFORMATION}]


@pytest.fixture
def source():
    return Source()


def sync(source, organization, **options):
    """Import, check that a dry run predicted the report, and return the report."""
    planned = source.import_into(organization, dry_run=True, **options)
    assert source.import_into(organization, **options) == planned
    return planned


def paths(items):
    return {"/app/" + "/endpoint/".join(filter(None, (item["application"], item["id"]))) for item in items}


def active_urls(organization, application="/app/ada"):
    endpoints = organization.api.get(f"{application}/endpoint").raise_for_status().json()["data"]
    return sorted(each["url"] for each in endpoints if not each["disabled"])


def pause(organization):
    endpoint = native_endpoint(organization)["id"]
    organization.native.post(f"/endpoints/{endpoint}/pause", headers={"relay-tenant": "ada"}).raise_for_status()


def test_only_the_current_urls_receive_events(source, organization, receiver):
    ada, bob = source.add_application(), source.add_application("bob")
    deleted, recreated, moved, rejected = (
        source.add_endpoint(ada, uid=uid, url=receiver.url("/ok/old")) for uid in "abcd"
    )
    of_bob = source.add_endpoint(bob, url=receiver.url("/ok/old"))
    sync(source, organization)
    for path in (deleted, recreated, bob):
        source.delete(path)
    source.add_endpoint(ada, uid="b", url=receiver.url("/ok/recreated"))
    source.add_endpoint(source.add_application("bob"), url=receiver.url("/ok/bob"))
    source.change(moved, url=receiver.url("/ok/moved"))
    source.change(rejected, url=REJECTED_URL)
    source.rotate_token()

    report = sync(source, organization)
    assert (paths(report["leftovers"]), paths(report["problems"])) == ({deleted, recreated, bob, of_bob}, {rejected})
    for application in (bob, "/app/ada", "/app/bob"):
        organization.api.post(f"{application}/msg", json={"eventType": "a", "payload": {}}).raise_for_status()
    receiver.wait_for(3, DEADLINE)
    source.change(rejected, url=receiver.url("/ok/fixed"))
    assert sync(source, organization)["problems"] == []
    received = sorted(arrival.path for arrival in receiver.wait_for(4, DEADLINE))
    assert received == ["/ok/bob", "/ok/fixed", "/ok/moved", "/ok/recreated"]


def test_items_of_other_sources_and_of_relay_are_left_alone(source, organization):
    other = Source()
    source.add_endpoint(ada := source.add_application())
    other.add_endpoint(bob := other.add_application("bob"))
    sync(source, organization)
    sync(other, organization)
    organization.api.post(f"{ada}/endpoint", json={"url": f"{URL}/native"}).raise_for_status()
    source.delete(ada)
    rival = source.add_application("bob")
    report = sync(source, organization)
    assert (paths(report["problems"]), paths(report["warnings"])) == ({rival}, {bob})
    assert (active_urls(organization), active_urls(organization, "/app/bob")) == ([f"{URL}/native"], [URL])


@pytest.mark.parametrize("kind", ["event_types", "applications", "endpoints"])
def test_item_deleted_in_relay_returns_only_with_overwrite(source, organization, kind):
    event_type = source.add("/event-type", "a", name="a", description="A")
    endpoint = source.add_endpoint(ada := source.add_application(), filterTypes=["a"])
    path = {"event_types": event_type, "applications": ada, "endpoints": endpoint}[kind]
    skipped = {path, endpoint} if path == ada else {path}
    sync(source, organization)
    for _ in range(2):  # The second time, a deleted copy and a live one have the same ID.
        organization.api.delete(path, params={"expunge": True} if path == event_type else {}).raise_for_status()
        report = sync(source, organization)
        assert {each["id"] for each in report["problems"]} == {source.items[each]["id"] for each in skipped}
        assert (report[kind]["skipped"], organization.api.get(path).status_code) == (1, 404)

        assert sync(source, organization, overwrite=True)[kind]["created"] == 1
        assert sync(source, organization)["problems"] == []
        assert active_urls(organization) == [URL]


def test_purged_application_stays_deleted(source, organization):
    source.add_endpoint(ada := source.add_application())
    sync(source, organization)
    organization.api.delete(ada).raise_for_status()
    purge = "select purge_customer(id, 100) from tenants where parent = $1"
    eventually(lambda: asyncio.run(organization.server.installation.fetch(purge, organization.id))[0][0])
    assert sync(source, organization)["applications"]["skipped"] == 1
    assert organization.api.get(ada).status_code == 404


@pytest.mark.parametrize(
    ("part", "removal"), [("headers", {"headers": {"X-Shop": None}}), ("transformation", {"code": None})]
)
def test_part_of_an_endpoint_deleted_in_relay_stays_deleted(source, organization, part, removal):
    script = {"enabled": True, "code": "function handler(webhook) { return webhook; }"}
    path = source.add_endpoint(source.add_application(), headers={"X-Shop": "1"}, transformation=script)
    sync(source, organization)
    organization.api.patch(f"{path}/{part}", json=removal).raise_for_status()
    removed = organization.api.get(f"{path}/{part}").json() | {"updatedAt": None}
    assert paths(sync(source, organization)["problems"]) == {path}
    assert organization.api.get(f"{path}/{part}").json() | {"updatedAt": None} == removed


def jwt(**claims):
    return f"e30.{base64.urlsafe_b64encode(json.dumps(claims).encode()).decode().rstrip('=')}.x"


@pytest.mark.parametrize(("sub", "iat", "state"), [("a", 1, "disabled"), ("a", 2, "paused"), ("b", 2, "active")])
def test_token_identifies_a_source_with_no_application_left(source, organization, sub, iat, state):
    source.add_endpoint(ada := source.add_application())
    source.token = jwt(sub="a", iat=1)
    sync(source, organization)
    source.delete(ada)
    source.token = jwt(sub=sub, iat=iat)
    sync(source, organization)
    assert native_endpoint(organization)["state"] == state


def test_servers_with_one_url_and_subject_are_two_sources(source, organization):
    other = Source()
    source.token, other.token = jwt(sub="a", iat=1), jwt(sub="a", iat=2)
    path = source.add_endpoint(source.add_application())
    other.add_endpoint(bob := other.add_application("bob"))
    sync(source, organization)
    report = sync(other, organization)
    assert (report["leftovers"], paths(report["problems"])) == ([], {path})
    other.token = jwt(sub="a", iat=3)
    for each in (source, other):
        sync(each, organization)
        assert active_urls(organization) == active_urls(organization, bob) == [URL]


def test_copies_without_a_record_are_disabled_only_if_their_source_is_certain(source, organization):
    ada, bob = source.add_application(), source.add_application("bob")
    deleted, _ = source.add_endpoint(ada), source.add_endpoint(bob)
    for path, item in source.items.items():  # These are the requests of 0.2.0.
        organization.api.post(path.rpartition("/")[0], json=item | {"importedId": item["id"]}).raise_for_status()
    source.delete(deleted)
    source.delete(bob)
    report = sync(source, organization)
    assert (paths(report["leftovers"]), paths(report["warnings"])) == ({deleted}, {bob})
    assert (active_urls(organization), active_urls(organization, bob)) == ([], [URL])
    sync(source, organization, only_source=True)
    assert active_urls(organization, bob) == []


@pytest.mark.parametrize("is_of_endpoints", [False, True])
@pytest.mark.parametrize(("status", "done"), [(401, True), (200, False), (200, True)])
def test_failed_or_incomplete_list_disables_nothing(source, organization, is_of_endpoints, status, done):
    source.add_endpoint(ada := source.add_application())
    source.add_endpoint(bob := source.add_application("bob"))
    source.import_into(organization)
    source.delete(bob)
    page = httpx.Response(status, json={"data": [], "done": done})
    source.responses[f"{ada}/endpoint" if is_of_endpoints else "/app"] = page
    with pytest.raises(CommandFailed):
        source.import_into(organization)
    assert active_urls(organization) == active_urls(organization, bob) == [URL]


def test_script_is_copied_and_updated(source, organization):
    script = {
        "enabled": True,
        "code": "function handler(w) { return w.transformationsParams; }",
        "variables": {"A": "1"},
    }
    path = source.add_endpoint(source.add_application(), transformation=script)
    for each in (script, script | {"variables": {"A": "2"}}):
        source.change(path, transformation=each)
        sync(source, organization)
        assert each.items() <= organization.api.get(f"{path}/transformation").json().items()
        assert active_urls(organization)


def test_invalid_script_pauses_its_endpoint(source, organization):
    script = TRANSFORMATION
    application = source.add_application()
    old = source.add_endpoint(application)
    sync(source, organization)
    source.change(old, transformation=script)
    new = source.add_endpoint(application, transformation=script)
    source.add_endpoint(application, url=f"{URL}/unused", transformation=script | {"enabled": False})
    report = sync(source, organization)
    assert paths(report["problems"]) == {old, new}
    assert active_urls(organization) == [f"{URL}/unused"]

    source.change(new, transformation=script | {"code": "function handler(w) { return w; }"})
    assert paths(sync(source, organization)["problems"]) == {old}
    assert active_urls(organization) == [URL, f"{URL}/unused"]


def test_recovery_does_not_send_the_queue_of_a_leftover(source, organization, receiver):
    path = source.add_endpoint(source.add_application(), url=receiver.url(), transformation=TRANSFORMATION)
    sync(source, organization)
    assert post_event(organization)
    source.delete(path)
    sync(source, organization)
    native, tenant, endpoint = organization.native, {"relay-tenant": "ada"}, native_endpoint(organization)["id"]
    eventually(lambda: native.get(f"/endpoints/{endpoint}/deliveries?status=dead", headers=tenant).json()["data"])
    recover(organization)
    recover(organization, endpoint=endpoint)
    assert (native_endpoint(organization)["state"], receiver.received()) == ("disabled", [])


def test_recovery_leaves_an_endpoint_that_was_also_disabled_in_svix(source, organization, receiver):
    path = source.add_endpoint(source.add_application(), url=receiver.url("/status/410"))
    sync(source, organization)
    change_natively(organization, retry_on="any")
    post_event(organization)
    eventually(lambda: not active_urls(organization))
    source.change(path, disabled=True)
    sync(source, organization)
    assert recover(organization, endpoint=native_endpoint(organization)["id"])["endpoints"]["enabled"] == 0


@pytest.mark.parametrize("gap", GAPS)
def test_gap_pauses_an_endpoint_until_a_user_enables_it(source, organization, gap):
    old = source.add_endpoint(ada := source.add_application())
    sync(source, organization)
    source.change(old, **gap)
    new = source.add_endpoint(ada, **gap)
    for overwrite in (False, True):
        problems = sync(source, organization, overwrite=overwrite)["problems"]
        assert (paths(each for each in problems if each["paused"]), active_urls(organization)) == ({old, new}, [])
    organization.api.patch(new, json={"disabled": False})
    sync(source, organization)
    assert active_urls(organization) == [URL]


def test_supplied_header_ends_the_pause_but_cannot_be_compared(source, organization):
    path = source.add_endpoint(source.add_application(), sensitive=["Authorization"])
    sync(source, organization)
    organization.api.patch(f"{path}/headers", json={"headers": {"Authorization": "Bearer x"}})
    report = sync(source, organization)
    assert (report["problems"], paths(report["warnings"]), active_urls(organization)) == ([], {path}, [URL])


def test_supplied_private_key_ends_the_pause(source, organization):
    path = source.add_endpoint(source.add_application(), key=PUBLIC_KEY)
    sync(source, organization)
    organization.api.post(f"{path}/secret/rotate", json={"key": PRIVATE_KEY}).raise_for_status()
    assert (sync(source, organization)["problems"], active_urls(organization)) == ([], [URL])
    assert organization.api.get(f"{path}/secret").json() == {"key": PUBLIC_KEY}


def test_edit_in_relay_keeps_its_own_url_but_not_an_outdated_one(source, organization):
    ada = source.add_application()
    moved, edited = source.add_endpoint(ada), source.add_endpoint(ada)
    sync(source, organization)
    source.change(moved, url=f"{URL}/moved")
    organization.api.patch(moved, json={"description": "Edited"})
    organization.api.patch(edited, json={"url": f"{URL}/edited"})
    assert paths(sync(source, organization)["problems"]) == {moved, edited}
    assert active_urls(organization) == [f"{URL}/edited"]
    sync(source, organization, overwrite=True)
    assert active_urls(organization) == [URL, f"{URL}/moved"]


@pytest.mark.parametrize(
    ("method", "part", "body"),
    [
        ("POST", "/secret/rotate", {}),
        ("PATCH", "", {"disabled": True}),
        ("PATCH", "/headers", {"headers": {"User-Agent": "Svix"}}),
    ],
)
def test_later_change_in_svix_does_not_revert_an_edit(source, organization, method, part, body):
    def read():
        return [organization.api.get(path + each).json() for each in ("", "/secret", "/headers")]

    path = source.add_endpoint(source.add_application())
    sync(source, organization)
    organization.api.request(method, path + part, json=body).raise_for_status()
    edited = read()
    for description in ("One", "Two"):
        source.change(path, description=description)
        assert (paths(sync(source, organization)["problems"]), read()) == ({path}, edited)
    assert sync(source, organization, overwrite=True)["endpoints"]["updated"] == 1


@pytest.mark.parametrize(
    ("gap", "part", "fill"),
    [
        ({"sensitive": ["Authorization"]}, "/headers", {"headers": {"Authorization": "Bearer x"}}),
        ({"transformation": TRANSFORMATION}, "/transformation", {"code": "function handler(w) { return w; }"}),
        ({"description": "x" * 20_000}, "", {"description": "Short"}),
        ({"channels": ["not valid"]}, "", {"channels": ["valid"]}),
    ],
)
def test_filling_a_gap_is_not_an_edit(source, organization, gap, part, fill):
    path = source.add_endpoint(source.add_application(), headers={"Cookie": "old"}, **gap)
    assert [each["paused"] for each in sync(source, organization)["problems"]] == [True]
    organization.api.patch(path + part, json=fill).raise_for_status()
    organization.api.patch(path, json={"disabled": False}).raise_for_status()
    source.change(path, key=NEW_SECRET, url=f"{URL}/moved", headers={"Cookie": "new"})
    assert (sync(source, organization)["endpoints"]["updated"], active_urls(organization)) == (1, [f"{URL}/moved"])
    assert organization.api.get(f"{path}/secret").json() == {"key": NEW_SECRET}
    headers = organization.api.get(f"{path}/headers").json()
    assert headers == {"headers": {"Cookie": "new"}, "sensitive": gap.get("sensitive", [])}


@pytest.mark.parametrize("change", [{"key": NEW_SECRET}, {"headers": {"Cookie": "new"}}])
def test_skipped_endpoint_is_paused_if_its_credentials_are_outdated(source, organization, change):
    ada = source.add_application()
    outdated, rotated = source.add_endpoint(ada), source.add_endpoint(ada, url=f"{URL}/rotated")
    sync(source, organization)
    organization.api.patch(outdated, json={"description": "Edited"}).raise_for_status()
    organization.api.post(f"{rotated}/secret/rotate", json={}).raise_for_status()
    source.items[outdated] |= change
    source.change(rotated, description="Changed")
    assert (sync(source, organization)["endpoints"]["skipped"], active_urls(organization)) == (2, [f"{URL}/rotated"])


@pytest.mark.parametrize("rejected", [{"Host": "hooks.example"}, {"Webhook-Id": "1"}, {"X-Big": "x" * 36_000}])
def test_rejected_header_pauses_an_endpoint_until_a_user_enables_it(source, organization, rejected):
    old = source.add_endpoint(ada := source.add_application())
    sync(source, organization)
    source.change(old, key=NEW_SECRET, headers=rejected)
    new = source.add_endpoint(ada, headers={"X-Team": "a", **rejected})
    problems = {each["outcome"]: each["paused"] for each in sync(source, organization)["problems"]}
    assert (problems, active_urls(organization)) == ({"created": True, "updated": True}, [])
    assert organization.api.get(f"{old}/secret").json() == {"key": NEW_SECRET}
    assert organization.api.get(f"{new}/headers").json()["headers"] == {"X-Team": "a"}
    organization.api.patch(new, json={"disabled": False})
    source.change(old, headers={})
    sync(source, organization)
    assert active_urls(organization) == [URL, URL]


@pytest.mark.parametrize(
    ("field", "rejected", "stored", "valid"),
    [
        ("url", REJECTED_URL, PLACEHOLDER_URL, URL),
        ("uid", "not valid", None, "valid"),
        ("uid", "taken", None, "free"),
        ("eventTypes", ["a", "not valid", "z"], ["a", "z"], ["a", "b"]),
        ("channels", ["not valid"], [PLACEHOLDER_NAME], None),
        ("key", "whsec_c2hvcnQ=", None, SECRET),
    ],
)
def test_rejected_value_pauses_an_endpoint_until_it_changes(source, organization, field, rejected, stored, valid):
    ada = source.add_application()
    sync(source, organization)
    other = {"url": f"{URL}/other", "uid": "taken", "disabled": True}
    organization.api.post(f"{ada}/endpoint", json=other).raise_for_status()
    path = source.add_endpoint(ada, **{field: rejected})
    for outcome in ("created", "unchanged"):
        assert [(each["outcome"], each["paused"]) for each in sync(source, organization)["problems"]] == [
            (outcome, True)
        ]
    assert (organization.api.get(path).json().get(field), active_urls(organization)) == (stored, [])
    source.change(path, **{field: valid})
    assert (sync(source, organization)["problems"], active_urls(organization)) == ([], [URL])
    assert (organization.api.get(path).json() | organization.api.get(f"{path}/secret").json())[field] == valid


def test_endpoint_with_a_rejected_url_queues_messages_for_the_url_that_a_user_sets(source, organization, receiver):
    path = source.add_endpoint(source.add_application(), url=REJECTED_URL)
    sync(source, organization)
    post_event(organization)
    organization.api.patch(path, json={"url": receiver.url(), "disabled": False}).raise_for_status()
    receiver.wait_for(1, DEADLINE)
    source.change(path, key=NEW_SECRET)
    assert (sync(source, organization)["endpoints"]["updated"], active_urls(organization)) == (1, [receiver.url()])
    assert organization.api.get(f"{path}/secret").json() == {"key": NEW_SECRET}
    source.change(path, url=f"{REJECTED_URL}/moved")
    assert (sync(source, organization)["endpoints"]["skipped"], active_urls(organization)) == (1, [])


def test_placeholder_url_is_replaced_after_a_user_filled_another_gap(source, organization):
    path = source.add_endpoint(source.add_application(), url=REJECTED_URL, sensitive=["Authorization"])
    sync(source, organization)
    organization.api.patch(f"{path}/headers", json={"headers": {"Authorization": "Bearer x"}}).raise_for_status()
    source.change(path, url=URL)
    sync(source, organization)
    assert (organization.api.get(path).json()["url"], active_urls(organization)) == (URL, [])


def test_unusual_headers_and_url_reach_the_receiver(source, organization, receiver):
    url = receiver.url("/ok/b^c%zz") + "?a={x}`%"
    source.add_endpoint(source.add_application(), url=url, headers={"Connection": "close", "ce-type": "a"})
    assert sync(source, organization)["problems"] == []
    change_natively(organization, url=url)
    assert (sync(source, organization)["endpoints"]["unchanged"], active_urls(organization)) == (1, [url])
    post_event(organization)
    assert receiver.wait_for(1, DEADLINE)[0].header("ce-type") == "a"


@pytest.mark.parametrize("overwrite", [False, True])
def test_hidden_header_is_not_sent_to_a_new_origin(source, organization, receiver, overwrite):
    path = source.add_endpoint(source.add_application(), sensitive=["Authorization"])
    sync(source, organization)
    organization.api.patch(f"{path}/headers", json={"headers": {"Authorization": "Bearer x"}})
    sync(source, organization)
    source.change(path, url=f"{URL}/moved")
    assert (sync(source, organization)["problems"], active_urls(organization)) == ([], [f"{URL}/moved"])
    source.change(path, url=receiver.url())
    for _ in range(2):
        assert paths(sync(source, organization, overwrite=overwrite)["problems"]) == {path}
        assert native_endpoint(organization)["state"] == "paused"
    organization.api.patch(path, json={"disabled": False})
    assert (sync(source, organization)["problems"], active_urls(organization)) == ([], [receiver.url()])


@pytest.mark.parametrize("field", ["channels", "eventTypes"])
def test_skipped_endpoint_is_paused_if_it_was_narrowed(source, organization, field):
    ada = source.add_application()
    of_all, of_other, widened = (source.add_endpoint(ada, **{field: names}) for names in (None, ["a", "c"], ["a"]))
    sync(source, organization)
    for path in (of_all, of_other, widened):
        organization.api.patch(path, json={"description": "Edited"}).raise_for_status()
        source.change(path, **{field: ["a", "b"]})
    problems = sync(source, organization)["problems"]
    assert (paths(each for each in problems if each["paused"]), active_urls(organization)) == (
        {of_all, of_other},
        [URL],
    )


@pytest.mark.parametrize("headers", [{}, {"Authorization": "Bearer x"}])
def test_paused_endpoint_that_a_user_disables_stays_disabled(source, organization, headers):
    path = source.add_endpoint(source.add_application(), sensitive=["Authorization"])
    sync(source, organization)
    organization.api.patch(f"{path}/headers", json={"headers": headers})
    organization.api.put(path, json={"url": URL, "disabled": True}).raise_for_status()
    assert native_endpoint(organization)["state"] == "paused"
    endpoint = native_endpoint(organization)["id"]
    organization.native.post(f"/endpoints/{endpoint}/disable", headers={"relay-tenant": "ada"}).raise_for_status()
    for disabled in (False, True, False):
        source.change(path, disabled=disabled)
        sync(source, organization)
        assert native_endpoint(organization)["state"] == "disabled"


@pytest.mark.parametrize("was_enabled", [False, True])
def test_import_does_not_end_the_pause_of_a_user(source, organization, was_enabled):
    path = source.add_endpoint(source.add_application(), sensitive=["Authorization"])
    sync(source, organization)
    organization.api.patch(f"{path}/headers", json={"headers": {"Authorization": "Bearer x"}})
    if was_enabled:
        organization.api.patch(path, json={"disabled": False})
    pause(organization)
    assert (paths(sync(source, organization)["problems"]), active_urls(organization)) == ({path}, [])


def test_pause_of_a_user_outlasts_an_overwrite_of_other_fields(source, organization):
    path = source.add_endpoint(source.add_application(), transformation=TRANSFORMATION)
    sync(source, organization)
    pause(organization)
    source.change(path, description="Changed")
    sync(source, organization, overwrite=True)
    source.change(path, transformation=None)
    assert (paths(sync(source, organization)["problems"]), active_urls(organization)) == ({path}, [])


def test_new_ed25519_key_can_replace_a_hidden_one(source, organization):
    path = source.add_endpoint(source.add_application(), key=PUBLIC_KEY)
    sync(source, organization)
    organization.api.post(f"{path}/secret/rotate", json={}).raise_for_status()
    assert organization.api.get(f"{path}/secret").json()["key"].startswith("whpk_")
    organization.api.patch(path, json={"disabled": False})
    for _ in range(2):
        report = sync(source, organization)
        assert (report["problems"], paths(report["warnings"]), active_urls(organization)) == ([], {path}, [URL])


def test_endpoint_with_a_gap_queues_messages_once_svix_enables_it(source, organization, receiver):
    path = source.add_endpoint(source.add_application(), url=receiver.url(), sensitive=["Authorization"], disabled=True)
    sync(source, organization)
    source.change(path, disabled=False)
    assert [each["paused"] for each in sync(source, organization)["problems"]] == [True]
    assert native_endpoint(organization)["state"] == "paused"
    post_event(organization)
    organization.api.patch(f"{path}/headers", json={"headers": {"Authorization": "Bearer x"}})
    sync(source, organization)
    assert dict(receiver.wait_for(1, DEADLINE)[0].headers)["authorization"] == "Bearer x"


def test_password_in_a_url_is_kept_and_updated(source, organization, receiver):
    path = source.add_endpoint(source.add_application())
    for password, outcome in (("one", "created"), ("t%40o", "updated"), ("t%40o", "unchanged")):
        source.change(path, url=receiver.url().replace("//", f"//ada:{password}@"))
        assert sync(source, organization)["endpoints"][outcome] == 1
    post_event(organization)
    assert dict(receiver.wait_for(1, DEADLINE)[0].headers)["authorization"] == "Basic YWRhOnRAbw=="


def test_creation_times_are_kept(source, organization):
    source.add("/event-type", "a.b", name="a.b")
    source.add_endpoint(source.add_application())
    sync(source, organization)
    assert [organization.api.get(path).json()["createdAt"] for path in source.items] == [CREATED_AT] * 3


def test_dry_run_predicts_the_endpoint_limit(source, organization):
    ada = source.add_application()
    sync(source, organization)
    organization.native.patch("/tenants/ada", json={"limits": {"max_endpoints": 1}}).raise_for_status()
    _, second = source.add_endpoint(ada), source.add_endpoint(ada)
    assert paths(sync(source, organization)["problems"]) == {second}


def test_leftovers_do_not_count_toward_the_endpoint_limit(source, organization):
    current = source.add_endpoint(ada := source.add_application())
    sync(source, organization)
    organization.native.patch("/tenants/ada", json={"limits": {"max_endpoints": 1}}).raise_for_status()
    for url in (f"{URL}/1", f"{URL}/2"):
        source.delete(current)
        current, excess = source.add_endpoint(ada, url=url), source.add_endpoint(ada)
        assert (paths(sync(source, organization)["problems"]), active_urls(organization)) == ({excess}, [url])
        source.delete(excess)
    assert organization.api.post(f"{ada}/endpoint", json={"url": URL}).is_client_error


@pytest.mark.parametrize("is_edited", [False, True])
@pytest.mark.parametrize(("index", "field"), [(0, "description"), (1, "name"), (2, "description")])
def test_resumed_import_tells_an_edit_from_its_own_write(source, organization, index, field, is_edited):
    def lose_response(response):
        if response.request.method == "PATCH":
            raise CommandFailed("Interrupted")

    source.add("/event-type", "a.b", name="a.b")
    source.add_endpoint(source.add_application())
    source.import_into(organization)
    source.change(path := list(source.items)[index], **{field: "One"})
    organization.api.event_hooks = {"response": [lose_response]}
    with pytest.raises(CommandFailed):
        source.import_into(organization)
    organization.api.event_hooks = {}
    if is_edited:
        organization.api.patch(path, json={field: "Edited"}).raise_for_status()
    source.change(path, **{field: "Two"})
    sync(source, organization)
    assert organization.api.get(path).json()[field] == ("Edited" if is_edited else "Two")


def change_randomly(source, rng):
    applications = source.paths("/app") or [source.add_application()]
    application, url = rng.choice(applications), f"{URL}/{rng.randrange(10**6)}"
    endpoints = source.paths(f"{application}/endpoint") or [source.add_endpoint(application, url=url)]
    siblings = rng.choice([applications, endpoints, endpoints])
    path, other = rng.choice(siblings), rng.choice(siblings)
    uid = source.items[path].get("uid")

    def add(uid):
        if siblings is applications:
            source.add_endpoint(source.add_application(uid), url=url)
        else:
            source.add_endpoint(application, uid=uid, url=url)

    match rng.choice(["add", "add", "delete", "recreate", "swap", "token", "edit", "edit", "edit"]):
        case "add":
            add(f"u{rng.randrange(10**9)}")
        case "delete" if path != applications[0]:  # One application stays, to connect the tokens.
            source.delete(path)
        case "recreate" if path != applications[0]:
            source.delete(path)
            add(uid)
        case "swap":
            source.change(path, uid=source.items[other].get("uid"))
            source.change(other, uid=uid)
        case "token":
            source.rotate_token()
        case _:
            valid = {"url": url, "disabled": False, "headers": {"X-Url": url}, "key": SECRET, "sensitive": []}
            odd = [{"url": REJECTED_URL}, {"headers": {"a b": ""}}, {"disabled": True}, {"eventTypes": ["archived"]}]
            source.change(rng.choice(endpoints), **valid | {"transformation": None} | rng.choice([{}, *odd, *GAPS]))


def interrupt_import(source, organization, requests):
    sent = count()

    def fail(_):
        if next(sent) >= requests:
            raise CommandFailed("Interrupted")

    organization.api.event_hooks = {"request": [fail]}
    with suppress(CommandFailed):
        source.import_into(organization)
    organization.api.event_hooks = {}


@pytest.mark.parametrize("seed", range(12))
def test_random_histories_match_their_dry_runs_and_their_source(source, organization, seed):
    def is_deliverable(item):
        is_valid = item["url"] != REJECTED_URL and "a b" not in item["headers"]
        return is_valid and not item.get("disabled") and not any(gap.items() <= item.items() for gap in GAPS)

    rng = random.Random(seed)
    for _ in range(6):
        for _ in range(8):
            change_randomly(source, rng)
        if rng.random() < 0.5:
            interrupt_import(source, organization, rng.randrange(5, 40))
        sync(source, organization)
        for copy in organization.api.get("/app").json()["data"]:
            path = f"/app/{copy['id']}"
            endpoints = [source.items[each] for each in source.paths(f"{path}/endpoint")]
            assert active_urls(organization, path) == sorted(each["url"] for each in endpoints if is_deliverable(each))
        for path in source.paths("/app"):
            item = source.items[path]
            assert organization.api.get(f"/app/{item['uid']}").json()["id"] == item["id"]


def test_unreadable_transformation_pauses_until_a_user_enables(source, organization):
    old = source.add_endpoint(ada := source.add_application())
    sync(source, organization)
    new = source.add_endpoint(ada)
    source.responses = {f"{path}/transformation": httpx.Response(403) for path in (old, new)}
    assert (paths(sync(source, organization)["problems"]), active_urls(organization)) == ({old, new}, [])
    organization.api.patch(new, json={"disabled": False})
    sync(source, organization)
    assert active_urls(organization) == [URL]


def test_unreadable_transformation_does_not_end_its_pause(source, organization):
    path = source.add_endpoint(source.add_application(), transformation=TRANSFORMATION)
    sync(source, organization)
    source.responses[f"{path}/transformation"] = httpx.Response(403)
    assert (paths(sync(source, organization)["problems"]), active_urls(organization)) == ({path}, [])
    source.responses.clear()
    source.change(path, transformation=None)
    assert (sync(source, organization)["problems"], active_urls(organization)) == ([], [URL])


@pytest.mark.parametrize("earlier", [None, {"url": f"{URL}/old"}, {"disabled": True}], ids=["new", "moved", "enabled"])
def test_copy_with_a_twin_stays_paused_until_a_user_enables_it(source, organization, earlier):
    ada = source.add_application()
    path = source.add_endpoint(ada, **earlier) if earlier else None
    sync(source, organization)
    organization.api.post(f"{ada}/endpoint", json={"url": URL}).raise_for_status()
    path = path or source.add_endpoint(ada)
    source.change(path, url=f"{URL}#fragment", disabled=False)
    for overwrite in (False, False, True):
        assert paths(sync(source, organization, overwrite=overwrite)["problems"]) == {path}
        assert active_urls(organization) == [URL]
    organization.api.patch(path, json={"disabled": False}).raise_for_status()
    assert sync(source, organization)["problems"] == []
    assert active_urls(organization) == [URL, URL]


@pytest.mark.parametrize("state", ["paused", "disabled"])
def test_stopped_twin_with_another_spelling_pauses_the_copy(source, organization, state):
    ada = source.add_application()
    sync(source, organization)
    twin = {"url": "https://user:pw@Example.com:443/hook", state: True}
    organization.api.post(f"{ada}/endpoint", json=twin).raise_for_status()
    path = source.add_endpoint(ada, url="HTTPS://EXAMPLE.COM/a/../hook")
    assert paths(sync(source, organization)["problems"]) == {path}
    assert active_urls(organization) == []


def test_import_does_not_send_messages_that_a_deleted_twin_delivered(source, organization, receiver):
    ada, api = source.add_application(), organization.api
    sync(source, organization)
    twin = api.post(f"{ada}/endpoint", json={"url": receiver.url()}).json()["id"]
    path = source.add_endpoint(ada, url=receiver.url())
    sync(source, organization)
    post_event(organization)
    receiver.wait_for(1, DEADLINE)
    api.delete(f"{ada}/endpoint/{twin}").raise_for_status()
    for overwrite in (False, False, True):
        assert paths(sync(source, organization, overwrite=overwrite)["problems"]) == {path}
        assert active_urls(organization) == []

    api.delete(path).raise_for_status()
    assert sync(source, organization, overwrite=True)["problems"] == []
    assert len(post_event(organization)) == 1
    first, second = receiver.wait_for(2, DEADLINE)
    assert first.header("svix-id") != second.header("svix-id")
