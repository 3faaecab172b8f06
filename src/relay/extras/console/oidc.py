"""Identify users with OpenID Connect's authorization code flow and PKCE.

A gateway keeps nothing between the redirect and the callback, so any gateway can finish a login. The provider's keys
are fetched for each login, so it can rotate them at any time.
"""

import asyncio
import hashlib
import hmac
import logging
import re
import ssl
from base64 import urlsafe_b64encode
from collections.abc import AsyncIterator, Mapping
from contextlib import asynccontextmanager
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import Any, cast
from urllib.parse import quote

import certifi
import httpx
import msgspec
from joserfc import jwt
from joserfc.errors import JoseError
from joserfc.jwk import KeySet, KeySetSerialization
from joserfc.jws import JWSRegistry

from relay.domain.auth.secret import Secret
from relay.domain.auth.sso import (
    Claims,
    Role,
    UserSession,
    add_user_info,
    display_name,
    explain_claim,
    explain_no_role,
    find_role,
    issuer_names,
    missing_claim,
    readable_name,
)
from relay.domain.delivery.oauth2 import describe_error, json_object
from relay.domain.runtime import Runtime
from relay.portability.tls import client_context
from relay.settings.parsers import PROVIDER_URL

logger = logging.getLogger(__name__)

MAX_RESPONSE_BYTES = 1024 * 1024
MAX_CONCURRENT_LOGINS = 16
DISCOVERY_CACHE_SECONDS = 300.0
CLOCK_SKEW_SECONDS = 60

_ALGORITHMS = ("RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512")
# These two match printable ASCII, with and without spaces.
_SUBJECT = re.compile(r"[ -~]{1,255}")
_ACCESS_TOKEN = re.compile(r"[!-~]+")
_OAUTH_ERROR = re.compile(r"[a-z_]{1,40}")
_MICROSOFT_ERROR = re.compile(r"\b(?:AADSTS|MSIS)[0-9]{1,10}\b")
_REMEDIES = {
    "invalid_scope": "Ask an operator to make RELAY_OIDC_SCOPES match the scopes that the provider allows for Relay.",
    "unauthorized_client": "Ask an operator to allow the authorization code flow for Relay at the provider.",
    "access_denied": "You declined, or the provider does not allow you to use Relay.",
}


class LoginFailed(Exception):
    """A user cannot sign in. The message is safe to show."""

    status = 403


class ProviderUnavailable(LoginFailed):
    """The provider is unreachable, or its response is unusable."""

    status = 502


@dataclass(frozen=True, slots=True, kw_only=True)
class OidcOptions:
    """Relay's registration with a provider. `timeout_seconds` covers all provider calls for one browser request."""

    issuer: str
    client_id: str
    client_secret: Secret
    scopes: tuple[str, ...]
    roles: tuple[Role, ...]
    ca_file: Path | None = None
    timeout_seconds: float = 10.0


@dataclass(frozen=True, slots=True)
class Login:
    """A login in progress. Its state, nonce and PKCE verifier derive from a random secret in the browser's cookie."""

    secret: Secret
    redirect_uri: str

    def derive(self, purpose: str) -> str:
        return hmac.new(self.secret.expose().encode(), purpose.encode(), hashlib.sha256).hexdigest()


class _Discovery(msgspec.Struct):
    issuer: str
    authorization_endpoint: str
    token_endpoint: str
    jwks_uri: str
    userinfo_endpoint: str | None = None
    token_endpoint_auth_methods_supported: tuple[str, ...] = ("client_secret_basic",)
    access_token_issuer: object = None  # This field identifies Microsoft's AD FS.

    def __post_init__(self) -> None:
        for url in (self.authorization_endpoint, self.token_endpoint, self.jwks_uri, self.userinfo_endpoint):
            if url is not None:
                PROVIDER_URL.parse(url)

    @property
    def user_info_url(self) -> str | None:
        """The UserInfo endpoint, unless it is that of AD FS, which has no claim but `sub` and often returns 401."""
        url = self.userinfo_endpoint
        is_adfs = url and self.access_token_issuer and url.lower().endswith("/adfs/userinfo")
        return None if is_adfs else url


@dataclass(frozen=True, slots=True)
class _Response:
    """A provider's response. `fields` is empty unless the body is a JSON object."""

    path: str
    status: int
    fields: Claims

    @property
    def error(self) -> str:
        return describe_error(self.status, dict(self.fields))

    @property
    def rejects_client(self) -> bool:
        codes = ("invalid_client", "unauthorized_client")
        return not self.rejects_code and (self.status == httpx.codes.UNAUTHORIZED or self.fields.get("error") in codes)

    @property
    def rejects_code(self) -> bool:
        return self.fields.get("error") == "invalid_grant"

    def require_fields(self) -> Claims:
        if not httpx.codes.is_success(self.status):
            raise ProviderUnavailable(f"The identity provider returned {self.error} for {self.path}.")
        if not self.fields:
            raise ProviderUnavailable(f"The identity provider returned no plain JSON object for {self.path}.")
        return self.fields


class IdentityProvider:
    """A client of the OpenID Connect provider. Its async methods raise `LoginFailed`."""

    def __init__(self, options: OidcOptions, runtime: Runtime) -> None:
        self._options = options
        self._runtime = runtime
        self._slots = asyncio.Semaphore(MAX_CONCURRENT_LOGINS)
        self._discovery: _Discovery | None = None
        self._discovery_expires_at = 0.0
        self._uses_basic: bool | None = None  # Whether to send the secret by HTTP Basic. None follows discovery.

    def admits(self, session: UserSession) -> bool:
        """Return whether a session's issuer and role are still configured."""
        return session.issuer == self._options.issuer and session.role in self._options.roles

    async def authorization_url(self, login: Login) -> str:
        challenge = urlsafe_b64encode(hashlib.sha256(login.derive("verifier").encode()).digest())
        params = {
            "response_type": "code",
            "client_id": self._options.client_id,
            "redirect_uri": login.redirect_uri,
            "scope": " ".join(dict.fromkeys(("openid", *self._options.scopes))),
            "state": login.derive("state"),
            "nonce": login.derive("nonce"),
            "code_challenge": challenge.rstrip(b"=").decode(),
            "code_challenge_method": "S256",
        }
        async with self._client() as client:
            discovery = await self._discover(client)
            return str(httpx.URL(discovery.authorization_endpoint).copy_merge_params(params))

    async def identify(self, login: Login, code: str) -> UserSession:
        """Exchange an authorization code for the user's identity and role."""
        roles = self._options.roles
        async with self._client() as client:
            discovery = await self._discover(client)
            tokens = await self._redeem(client, discovery, login, code)
            keys = (await _fetch(client, "GET", discovery.jwks_uri)).require_fields()
            claims = self._verify(str(tokens["id_token"]), keys, login)
            url = discovery.user_info_url
            # If the ID token lacks a claim that could change the user's role, ask the provider's UserInfo endpoint.
            missing = missing_claim(roles, claims)
            if url and missing:
                try:
                    claims = add_user_info(roles, claims, await _user_info(client, url, tokens, claims))
                except ProviderUnavailable as failure:
                    # The first matching role wins. Do not fall through to a later one, which may grant more access.
                    raise ProviderUnavailable(f"{explain_claim(missing, claims)} UserInfo failed: {failure}") from None
        role = find_role(roles, claims)
        if role is None:
            raise LoginFailed(explain_no_role(roles, claims))
        # If a claim was missing, UserInfo has already been asked.
        if url and not missing and readable_name(claims) is None:
            claims = await self._add_name(url, tokens, claims)
        return UserSession(self._options.issuer, str(claims["sub"]), display_name(claims), role)

    async def _add_name(self, url: str, tokens: Claims, claims: Claims) -> Claims:
        """Look up a name for the audit log. The user can sign in without one."""
        try:
            async with self._client() as client:
                return add_user_info((), claims, await _user_info(client, url, tokens, claims))
        except ProviderUnavailable as failure:
            logger.warning("user_name_unavailable", extra={"fields": {"detail": str(failure)}})
            return claims

    @cached_property
    def _tls(self) -> ssl.SSLContext:
        context = client_context()
        context.load_verify_locations(certifi.where())
        if self._options.ca_file is not None:
            context.load_verify_locations(self._options.ca_file)
        return context

    @asynccontextmanager
    async def _client(self) -> AsyncIterator[httpx.AsyncClient]:
        seconds = self._options.timeout_seconds
        # A compressed response could expand far beyond the size limit.
        headers = {"Accept": "application/json", "Accept-Encoding": "identity"}
        try:
            client = httpx.AsyncClient(verify=self._tls, headers=headers, timeout=seconds, trust_env=False)
            async with asyncio.timeout(seconds), self._slots, client:
                yield client
        except TimeoutError, httpx.TimeoutException:
            raise ProviderUnavailable(f"The identity provider did not respond within {seconds:g} seconds.") from None
        except (httpx.HTTPError, httpx.InvalidURL, OSError) as error:
            raise ProviderUnavailable(f"Relay cannot reach the identity provider: {error}") from None

    async def _discover(self, client: httpx.AsyncClient) -> _Discovery:
        if self._discovery is not None and self._runtime.monotonic() < self._discovery_expires_at:
            return self._discovery
        issuer = self._options.issuer.rstrip("/")
        response = await _fetch(client, "GET", f"{issuer}/.well-known/openid-configuration")
        try:
            found = msgspec.convert(response.require_fields(), _Discovery)
        except msgspec.ValidationError as error:
            raise ProviderUnavailable(f"The identity provider's discovery document is invalid: {error}") from None
        if found.issuer.rstrip("/") != issuer:
            raise ProviderUnavailable(f"The provider's issuer is {found.issuer[:200]!r}. Correct RELAY_OIDC_ISSUER.")
        self._discovery, self._discovery_expires_at = found, self._runtime.monotonic() + DISCOVERY_CACHE_SECONDS
        return found

    async def _redeem(self, client: httpx.AsyncClient, discovery: _Discovery, login: Login, code: str) -> Claims:
        """Exchange the authorization code for tokens.

        The client secret goes in HTTP Basic or in the form. Discovery does not say which one this client must use, so
        try the other after a rejection, and remember it if it works.
        """
        uses_basic = self._uses_basic
        if uses_basic is None:
            uses_basic = "client_secret_basic" in discovery.token_endpoint_auth_methods_supported
        form = {
            "grant_type": "authorization_code",
            "code": code,
            "redirect_uri": login.redirect_uri,
            "code_verifier": login.derive("verifier"),
        }
        response = await self._post(client, discovery.token_endpoint, form, uses_basic=uses_basic)
        if response.rejects_client:
            second = await self._post(client, discovery.token_endpoint, form, uses_basic=not uses_basic)
            if second.rejects_client or second.fields.get("error") == "invalid_request":
                raise ProviderUnavailable(
                    f"The identity provider rejected Relay's credentials with {response.error}. "
                    "Ask an operator to check RELAY_OIDC_CLIENT_ID and RELAY_OIDC_CLIENT_SECRET."
                )
            response = second
            if httpx.codes.is_success(second.status):
                self._uses_basic = not uses_basic
        if response.rejects_code:
            raise LoginFailed(
                f"The identity provider rejected the sign-in code with {response.error}. "
                "It may have expired or been used. Sign in again."
            )
        if not response.require_fields().get("id_token"):
            raise LoginFailed("The identity provider sent no ID token. Ask an operator to allow the scope 'openid'.")
        return response.fields

    async def _post(self, client: httpx.AsyncClient, url: str, form: dict[str, str], *, uses_basic: bool) -> _Response:
        client_id, secret = self._options.client_id, self._options.client_secret.expose()
        if uses_basic:
            return await _fetch(
                client, "POST", url, data=form, auth=(quote(client_id, safe=""), quote(secret, safe=""))
            )
        return await _fetch(client, "POST", url, data=form | {"client_id": client_id, "client_secret": secret})

    def _verify(self, id_token: str, keys: Claims, login: Login) -> Claims:
        assert self._discovery is not None, "the token came from a discovered endpoint"
        required = jwt.JWTClaimsRegistry(
            now=int(self._runtime.now().timestamp()),
            leeway=CLOCK_SKEW_SECONDS,
            iss={"essential": True, "values": [*issuer_names(self._discovery.issuer)]},
            aud={"essential": True, "value": self._options.client_id},
            azp={"value": self._options.client_id},
            exp={"essential": True},
            sub={"essential": True},
            nonce={"essential": True, "value": login.derive("nonce")},
        )
        registry = JWSRegistry(algorithms=_ALGORITHMS, strict_check_header=False)
        try:
            claims = jwt.decode(
                id_token, KeySet.import_key_set(cast("KeySetSerialization", keys)), registry=registry
            ).claims
            required.validate(claims)
            if not _SUBJECT.fullmatch(claims["sub"]):
                raise LoginFailed("The ID token's subject must have 1 to 255 ASCII characters.")
        # joserfc raises built-in errors for JSON of the wrong shape.
        except (JoseError, ValueError, LookupError, TypeError, AttributeError) as error:
            raise LoginFailed(f"The identity provider's ID token is invalid ({error}).") from None
        return claims


def explain_callback_error(params: Mapping[str, str]) -> str:
    """Say why the provider sent no code. Its free text is not shown, except for Microsoft's error number."""
    error = params["error"] if _OAUTH_ERROR.fullmatch(params.get("error", "")) else "no reason given"
    microsoft_error = _MICROSOFT_ERROR.search(params.get("error_description", ""))
    reason = f"{error}, {microsoft_error[0]}" if microsoft_error else error
    return f"The identity provider did not sign you in ({reason}). {_REMEDIES.get(error, '')}".rstrip()


async def _user_info(client: httpx.AsyncClient, url: str, tokens: Claims, claims: Claims) -> Claims:
    access_token = tokens.get("access_token")
    if not isinstance(access_token, str) or not _ACCESS_TOKEN.fullmatch(access_token):
        raise ProviderUnavailable("The identity provider returned no valid access token.")
    info = (await _fetch(client, "GET", url, headers={"Authorization": f"Bearer {access_token}"})).require_fields()
    if info.get("sub") != claims["sub"]:
        raise LoginFailed("The identity provider's UserInfo response does not describe the signed-in user.")
    return info


async def _fetch(client: httpx.AsyncClient, method: str, url: str, **options: Any) -> _Response:  # noqa: ANN401 - for httpx
    body = bytearray()
    async with client.stream(method, url, **options) as response:
        async for chunk in response.aiter_raw():
            body += chunk
            if len(body) > MAX_RESPONSE_BYTES:
                raise ProviderUnavailable(f"The identity provider's response exceeds {MAX_RESPONSE_BYTES:,} bytes.")
    return _Response(response.url.path, response.status_code, json_object(bytes(body)))
