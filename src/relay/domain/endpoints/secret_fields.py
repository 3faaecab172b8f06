"""Find the secrets in an endpoint's configuration, by their place in a configuration file's entry.

A header, a variable or a URL often holds an ordinary setting. It counts as a secret only if it looks like one.
"""

import re
from urllib.parse import urlsplit

from relay.domain.auth.revocations import FieldPath, SecretsByField
from relay.domain.auth.secret import Secret
from relay.domain.delivery.headers import is_credential
from relay.domain.egress.masking import mask_tokens
from relay.domain.endpoints.config import EndpointConfig

_URL_SEPARATOR = re.compile("[/?&]")


def sensitive_values(config: EndpointConfig) -> dict[FieldPath, str]:
    """Return the value of each field that can hold a secret. Header names are lowercase."""
    values: dict[FieldPath, str] = {("url",): config.url}
    for name, value in config.headers.items():
        values["headers", name.lower()] = value
    if config.tls and config.tls.client_key:
        values["tls", "client_key"] = config.tls.client_key.expose()
    if config.oauth2:
        values["oauth2", "token_url"] = config.oauth2.token_url
        values["oauth2", "client_secret"] = config.oauth2.client_secret.expose()
        for name, value in config.oauth2.params.items():
            values["oauth2", "params", name] = value
    if config.transformation:
        for name, value in config.transformation.script.variables.items():
            values["transformation", "variables", name] = value
    for name, credential in config.credentials.items():
        for part, secret in credential.secrets.items():
            values[name, part] = secret.expose()
    return values


def find_secrets(config: EndpointConfig) -> SecretsByField:
    """Return the secrets in each field. Those of a URL are its tokens, so that the rest of it can change."""
    secrets: dict[FieldPath, set[Secret]] = {}
    for path, value in sensitive_values(config).items():
        if path in (("url",), ("oauth2", "token_url")):
            tokens = set(_URL_SEPARATOR.split(value)) - set(_URL_SEPARATOR.split(mask_tokens(value)))
            secrets[path] = set(map(Secret, tokens))
        elif path[0] in config.credentials or is_credential(path[-1], value):
            secrets[path] = {Secret(value)}
    return secrets


def servers(config: EndpointConfig) -> set[tuple[str, str, str]]:
    """Return the field, scheme and host of each URL that gets the endpoint's credentials."""
    urls = {"url": config.url}
    if config.oauth2:
        urls["oauth2"] = config.oauth2.token_url
    for name, credential in config.credentials.items():
        urls[name] = str(credential.plain.get("endpoint_url") or "")
    return {(field, *urlsplit(url)[:2]) for field, url in urls.items()}


def revocable_secrets(old: EndpointConfig, new: EndpointConfig) -> SecretsByField:
    """Return the secrets that a change revokes unless it keeps them.

    A move to another host revokes none. The old host may still accept them, so a file can move the endpoint back.
    """
    has_same_host = urlsplit(old.url).netloc == urlsplit(new.url).netloc
    return find_secrets(old) if has_same_host else {}
