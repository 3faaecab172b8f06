"""Which parts of an endpoint's configuration are secrets."""

from dataclasses import replace

from relay.domain.auth.secret import Secret
from relay.domain.endpoints.config import CredentialValues, EndpointConfig, OAuth2Options, TlsOptions, Transformation
from relay.domain.endpoints.secret_fields import find_secrets, revocable_secrets, servers
from relay.domain.transformations.script import Script

PLAIN = EndpointConfig(name="ledger", url="https://example.com/hooks?version=2&token=a")


def test_ordinary_values_are_not_secrets():
    config = replace(
        PLAIN,
        headers={"X-Api-Key": "b", "X-Stage": "test"},
        tls=TlsOptions(None, "certificate", Secret("c")),
        oauth2=OAuth2Options("https://example.com/token", "relay", Secret("d"), (), {"audience": "ledger"}),
        transformation=Transformation(Script("code", {"TOKEN": "e", "CURRENCY": "EUR"})),
        credentials={"login": CredentialValues(plain={"username": "relay"}, secrets={"password": Secret("f")})},
    )
    found = set().union(*find_secrets(config).values())
    assert {secret.expose() for secret in found} == {"token=a", *"bcdef"}


def test_a_move_to_another_host_revokes_nothing():
    assert revocable_secrets(PLAIN, replace(PLAIN, url="https://example.com/")) == {("url",): {Secret("token=a")}}
    assert revocable_secrets(PLAIN, replace(PLAIN, url="https://example.org/")) == {}


def test_servers_include_every_url_that_gets_a_credential():
    config = replace(
        PLAIN,
        oauth2=OAuth2Options("https://login.example.com/token", "relay", Secret("d"), (), {}),
        credentials={"aws": CredentialValues(plain={"endpoint_url": "http://store.example.com:9000/"}, secrets={})},
    )
    assert servers(PLAIN) == {("url", "https", "example.com")}
    assert servers(config) - servers(PLAIN) == {
        ("oauth2", "https", "login.example.com"),
        ("aws", "http", "store.example.com:9000"),
    }
