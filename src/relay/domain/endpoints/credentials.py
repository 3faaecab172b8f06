"""Separate the receiver's credentials from the rest of an endpoint's configuration.

The credentials are stored encrypted. The rest is stored in plain text, with `***` in place of each credential.
"""

from dataclasses import dataclass, field, replace

from relay.domain.auth.secret import Secret
from relay.domain.delivery.headers import URL_AUTHORIZATION
from relay.domain.egress.masking import MASK, mask_endpoint_url, mask_url
from relay.domain.endpoints.config import EndpointConfig

MASKED_SECRET = Secret(MASK)


@dataclass(frozen=True, slots=True, repr=False)
class ReceiverCredentials:
    """The values that `split_credentials` masks. A URL is included only if it may contain a credential."""

    url: str | None = None
    headers: dict[str, str] = field(default_factory=dict)
    client_key: Secret | None = None
    token_url: str | None = None
    client_secret: Secret | None = None
    token_params: dict[str, str] = field(default_factory=dict)
    # Whether the `Authorization` header came from the `user:password@` of a URL given to the Svix-compatible API.
    has_url_credentials: bool = False
    # The secret fields of each object in `EndpointConfig.credentials`, by the object's name, such as `aws`.
    secrets: dict[str, dict[str, Secret]] = field(default_factory=dict)


NO_CREDENTIALS = ReceiverCredentials()


def masked_url(config: EndpointConfig) -> str:
    """Return the endpoint's URL without credentials."""
    return mask_endpoint_url(config.url)


def split_credentials(config: EndpointConfig) -> tuple[EndpointConfig, ReceiverCredentials]:
    """Return the configuration with its credentials masked, and the credentials. Every header value counts as one."""
    url, tls, oauth2 = masked_url(config), config.tls, config.oauth2
    credentials = ReceiverCredentials(
        url=None if url == config.url else config.url,
        headers=config.headers,
        client_key=tls.client_key if tls else None,
        token_url=oauth2.token_url if oauth2 else None,
        client_secret=oauth2.client_secret if oauth2 else None,
        token_params=oauth2.params if oauth2 else {},
        has_url_credentials=config.has_url_credentials and URL_AUTHORIZATION in config.headers,
        secrets={name: credential.secrets for name, credential in config.credentials.items() if credential.secrets},
    )
    if tls and tls.client_key:
        tls = replace(tls, client_key=MASKED_SECRET)
    if oauth2:
        params = dict.fromkeys(oauth2.params, MASK)
        oauth2 = replace(oauth2, token_url=mask_url(oauth2.token_url), client_secret=MASKED_SECRET, params=params)
    transport_credentials = {
        name: replace(credential, secrets=dict.fromkeys(credential.secrets, MASKED_SECRET))
        for name, credential in config.credentials.items()
    }
    headers = dict.fromkeys(config.headers, MASK)
    masked = replace(config, url=url, headers=headers, tls=tls, oauth2=oauth2, credentials=transport_credentials)
    return masked, credentials


def restore_credentials(masked: EndpointConfig, credentials: ReceiverCredentials) -> EndpointConfig:
    """Reverse `split_credentials`. Keep a URL or header that is stored unmasked."""
    url = credentials.url if credentials.url and MASK in masked.url else masked.url
    headers = {
        name: credentials.headers.get(name, MASK) if value == MASK else value for name, value in masked.headers.items()
    }
    tls, oauth2 = masked.tls, masked.oauth2
    if tls and credentials.client_key:
        tls = replace(tls, client_key=credentials.client_key)
    if oauth2 and credentials.token_url and credentials.client_secret:
        oauth2 = replace(
            oauth2,
            token_url=credentials.token_url,
            client_secret=credentials.client_secret,
            params=credentials.token_params,
        )
    transport_credentials = {
        name: replace(credential, secrets=credentials.secrets.get(name, credential.secrets))
        for name, credential in masked.credentials.items()
    }
    return replace(
        masked,
        url=url,
        headers=headers,
        tls=tls,
        oauth2=oauth2,
        credentials=transport_credentials,
        has_url_credentials=credentials.has_url_credentials,
    )


def masked_fields(config: EndpointConfig) -> list[str]:
    """Return the names of the fields that have a placeholder instead of a credential."""
    tls, oauth2 = config.tls, config.oauth2
    is_masked = {
        "url": MASK in config.url,
        "headers": MASK in config.headers.values(),
        "tls": tls is not None and tls.client_key == MASKED_SECRET,
        "oauth2": oauth2 is not None and (oauth2.client_secret == MASKED_SECRET or MASK in oauth2.token_url),
        **{name: MASKED_SECRET in credential.secrets.values() for name, credential in config.credentials.items()},
    }
    return [name for name, masked in is_masked.items() if masked]
