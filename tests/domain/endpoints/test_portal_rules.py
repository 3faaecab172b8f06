"""The caps on portal sessions, and which credentials follow an endpoint to a new URL."""

from dataclasses import replace
from ipaddress import ip_network

import pytest

from relay.domain.auth.secret import Secret
from relay.domain.delivery.backoff import DEFAULT
from relay.domain.egress.policy import EgressPolicy, check_address
from relay.domain.endpoints import portal
from relay.domain.endpoints.config import (
    AckMode,
    BreakerHolds,
    EndpointConfig,
    OAuth2Options,
    OnDeadLetter,
    Ordering,
    TlsOptions,
    Transformation,
    WhenDisabled,
)
from relay.domain.transformations.script import Script

PLAIN = EndpointConfig("shop", "https://a.test/hook?key=1")
OAUTH2 = OAuth2Options("https://auth.test/token", "id", Secret("secret"))
FULL = replace(PLAIN, headers={"X-Key": "1"}, tls=TlsOptions("ca"), oauth2=OAUTH2)
DEFAULTS = replace(PLAIN, timeout_seconds=5, max_age_seconds=60, when_disabled=WhenDisabled.SKIP)


@pytest.mark.parametrize(
    "change",
    [
        {"timeout_seconds": None},
        {"max_age_seconds": None},
        {"retry": {"preset": "patient"}},
        {"when_disabled": WhenDisabled.HOLD},
        {"ack": AckMode.EXPLICIT},
        {"breaker_holds": BreakerHolds.RETRIES},
    ],
)
def test_value_above_the_default_can_only_be_kept(change):
    caps, raised = portal.PortalCaps(DEFAULTS, DEFAULT, 10), replace(DEFAULTS, **change)
    assert [field for field, _ in caps.errors(None, raised)] == list(change)
    assert list(caps.errors(raised, raised)) == []


@pytest.mark.parametrize("url", ["https://b.test/hook", "https://a.test:8443/hook", "http://a.test/hook"])
def test_only_the_sessions_credentials_follow_to_another_origin(url):
    moved = portal.changed_by_customer(portal.SESSION, FULL, replace(FULL, url=url), ())
    assert moved == replace(PLAIN, url=url, public_only=True, portal_fields=("url",))
    own = portal.created_by_customer(portal.SESSION, FULL)
    assert portal.changed_by_customer(portal.SESSION, own, replace(own, url=url), ()) == replace(own, url=url)


def test_new_token_origin_drops_the_organizations_credentials():
    oauth2 = replace(OAUTH2, token_url="https://b.test/token")
    changed = portal.changed_by_customer(portal.SESSION, FULL, replace(FULL, oauth2=oauth2), ["oauth2"])
    assert changed == replace(PLAIN, oauth2=oauth2, public_only=True, portal_fields=("oauth2",))


def test_unchanged_urls_change_nothing():
    assert portal.changed_by_customer(portal.SESSION, FULL, FULL, ()) == FULL


def test_value_that_the_organization_overwrites_becomes_hidden():
    own = portal.created_by_customer(portal.SESSION, FULL)
    assert portal.shown_to(portal.SESSION, own) == own
    changed = portal.changed_by_organization(own, replace(own, url="https://a.test/?key=2", headers={"x-key": "2"}))
    shown = portal.shown_to(portal.SESSION, changed)
    assert (shown.url, shown.headers, shown.public_only) == ("https://a.test/?key=***", {"x-key": "***"}, True)


def test_only_the_development_switch_relaxes_public_only():
    policy = EgressPolicy(allow_cidrs=(ip_network("10.0.0.0/8"),), public_only=True)
    assert check_address(policy, "10.0.0.1") is not None
    assert check_address(replace(policy, allow_private=True), "10.0.0.1") is None


def test_session_can_order_an_endpoint_but_not_let_dead_letters_block_it():
    caps, blocking = portal.PortalCaps(DEFAULTS, DEFAULT, 10), replace(DEFAULTS, ordering=Ordering.KEY)
    assert [field for field, _ in caps.errors(None, blocking)] == ["on_dead_letter"]
    assert list(caps.errors(blocking, blocking)) == []
    assert list(caps.errors(None, replace(blocking, on_dead_letter=OnDeadLetter.SKIP))) == []


def test_only_restricted_customers_see_masked_values():
    for access in (None, portal.CustomerAccess(is_key=True, is_restricted=False)):
        assert portal.shown_to(access, FULL) == FULL
    assert portal.shown_to(portal.CustomerAccess(is_key=True, is_restricted=True), FULL).headers == {"X-Key": "***"}


def test_script_belongs_to_its_last_author():
    managed = replace(PLAIN, transformation=Transformation(Script("code", {"key": "1"})))
    own = portal.changed_by_customer(portal.SESSION, PLAIN, managed, ())
    assert portal.shown_to(portal.SESSION, own).transformation.script == Script("code", {"key": "1"}, by_customer=True)
    taken_over = portal.changed_by_organization(own, replace(own, transformation=managed.transformation))
    assert portal.shown_to(portal.SESSION, taken_over).transformation.script == Script("")
    for config in (own, managed):
        assert portal.exposes_url(config) == (config is own)
        moved = replace(config, url="https://b.test/")
        assert portal.exposes_secrets(portal.SESSION, config, moved) == (config is managed)


def test_new_path_moves_a_chat_but_not_an_http_endpoint():
    for transport in (PLAIN.transport, "slack"):
        old = replace(PLAIN, transport=transport, url=f"{transport}://a.test/one")
        assert portal.has_moved(old, replace(old, url=f"{transport}://a.test/two")) == (transport == "slack")


def test_every_url_of_a_new_endpoint_has_changed():
    assert portal.changed_urls(None, PLAIN) == {"url": PLAIN.url}


def test_url_without_a_credential_is_not_exposed():
    assert not portal.exposes_url(replace(PLAIN, url="https://a.test/hook", portal_fields=("transformation",)))
