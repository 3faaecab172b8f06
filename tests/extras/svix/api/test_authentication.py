"""App portal access and logging out."""

from datetime import UTC, datetime, timedelta

import pytest

from tests.extras.svix.api.deliveries import eventually
from tests.extras.svix.api.harness import error_of


def test_sdk_opens_and_ends_a_portal_session(sdk, svix, organization):
    server = organization.server
    application = sdk.api.ApplicationIn(name="Ada", uid="ada")
    access = svix.authentication.app_portal_access("ada", sdk.api.AppPortalAccessIn(application=application))
    other = svix.authentication.app_portal_access("ada", sdk.api.AppPortalAccessIn())
    assert access.url.startswith(f"{server.url}/portal/{organization.id}#")
    with sdk.client(server.url, access.token) as portal:
        assert portal.application.get("ada").name == "Ada"
        portal.authentication.logout()
        with pytest.raises(sdk.exceptions.HttpError) as rejection:
            portal.application.get("ada")
    assert (rejection.value.status_code, rejection.value.code) == (401, "authentication_failed")
    assert server.client(other.token).get("/app/ada").status_code == 200


def test_api_key_cannot_log_out(api):
    assert error_of(api.post("/auth/logout")) == (501, "not_implemented")
    assert api.get("/app").status_code == 200


def test_missing_application_is_created_only_with_the_uid_in_the_path(api):
    assert error_of(api.post("/auth/app-portal-access/ada", json={})) == (404, "not_found")
    for uid in (None, "bob"):
        response = api.post("/auth/app-portal-access/ada", json={"application": {"name": "Ada", "uid": uid}})
        assert error_of(response) == (422, "body.application.uid")
    assert api.get("/app").json()["data"] == []


async def test_options_limit_the_session(organization, app):
    cases = [
        ({}, False, timedelta(days=7)),
        ({"readOnly": True, "expiry": 7_200}, True, timedelta(hours=2)),
        ({"capabilities": ["ViewBase"]}, True, timedelta(days=7)),
        ({"capabilities": ["ViewBase", "ManageEndpoint"]}, False, timedelta(days=7)),
    ]
    for options, read_only, lifetime in cases:
        before = datetime.now(UTC)
        token = organization.portal_token(app, **options)
        (row,) = await organization.server.installation.fetch(
            "select read_only, expires_at from portal_tokens where sha256 = sha256($1)", token.encode()
        )
        assert row["read_only"] == read_only
        assert before <= row["expires_at"] - lifetime <= datetime.now(UTC)


def test_gateway_records_when_a_portal_key_was_used(organization, app):
    server = organization.server
    backend = server.client(server.create_key(organization.id, "portal"))
    assert backend.post(f"/auth/app-portal-access/{app}", json={}).status_code == 200
    eventually(lambda: server.client(organization.key, "/v1").get("/keys").json()["data"][0]["last_used_at"])


def test_expire_all_revokes_one_applications_tokens(sdk, svix, api, app, organization):
    api.post("/app", json={"name": "Bob", "uid": "bob"})
    ada, bob = (organization.server.client(organization.portal_token(uid)) for uid in ("ada", "bob"))
    for name, value in {"expiry": 60, "sessionIds": ["a"]}.items():
        assert error_of(api.post("/auth/app/ada/expire-all", json={name: value})) == (422, f"body.{name}")
    assert ada.get("/app/ada").is_success
    svix.authentication.expire_all("ada", sdk.api.ApplicationTokenExpireIn(expiry=0, session_ids=None))
    assert (ada.get("/app/ada").status_code, bob.get("/app/bob").status_code) == (401, 200)
