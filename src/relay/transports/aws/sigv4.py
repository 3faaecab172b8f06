"""Sign requests with AWS Signature Version 4.

botocore's signer is several times slower, and importing it adds about 20 MiB to a process. The tests compare the two.
"""

import hmac
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import UTC, datetime
from functools import lru_cache
from hashlib import sha256
from typing import NamedTuple
from urllib.parse import quote, urlencode

from relay.domain.auth.secret import Secret
from relay.domain.endpoints.config import HttpMethod
from relay.domain.endpoints.signing import Headers


@dataclass(frozen=True, slots=True)
class AccessKey:
    """AWS credentials. Only temporary ones have a session token."""

    id: str
    secret: Secret
    session_token: Secret | None = None


class Call(NamedTuple):
    """An unsigned request without a query. `path` is percent-encoded, and each header name appears once."""

    headers: Headers
    body: bytes
    path: str = "/"
    method: HttpMethod = HttpMethod.POST


class Signer:
    """Signs calls to one service in one region. `host` must equal the requests' `Host` header."""

    def __init__(self, key: AccessKey, *, service: str, region: str, host: str) -> None:
        self.key = key
        self._service = service
        self._region = region
        self._host = host
        self._date = self._scope = ""
        self._daily_key = b""

    def sign(self, call: Call, timestamp: int) -> Headers:
        """Return the call's headers with the signature added. `timestamp` is Unix seconds."""
        time = self._use_time(timestamp)
        body_hash = sha256(call.body).hexdigest()
        headers = [*call.headers, ("X-Amz-Date", time)]
        if self.key.session_token is not None:
            headers.append(("X-Amz-Security-Token", self.key.session_token.expose()))
        if self._service == "s3":
            headers.append(("X-Amz-Content-SHA256", body_hash))
        normalized = [(name.lower(), " ".join(value.split())) for name, value in headers]
        signed = sorted([("host", self._host), *normalized])
        names = ";".join([name for name, _ in signed])
        lines = "".join([f"{name}:{value}\n" for name, value in signed])
        signature = self._signature(time, f"{call.method}\n{call.path}\n\n{lines}\n{names}\n{body_hash}")
        fields = f"Credential={self.key.id}/{self._scope}, SignedHeaders={names}, Signature={signature}"
        return (*headers, ("Authorization", f"AWS4-HMAC-SHA256 {fields}"))

    def sign_query(self, parameters: Mapping[str, str], timestamp: int, *, seconds: int) -> str:
        """Return the query of a presigned GET request for `/`, which is valid for `seconds`."""
        time = self._use_time(timestamp)
        signed = {
            **parameters,
            "X-Amz-Algorithm": "AWS4-HMAC-SHA256",
            "X-Amz-Credential": f"{self.key.id}/{self._scope}",
            "X-Amz-Date": time,
            "X-Amz-Expires": str(seconds),
            "X-Amz-SignedHeaders": "host",
        }
        if self.key.session_token is not None:
            signed["X-Amz-Security-Token"] = self.key.session_token.expose()
        in_order = urlencode(sorted(signed.items()), quote_via=quote)
        signature = self._signature(time, f"GET\n/\n{in_order}\nhost:{self._host}\n\nhost\n{sha256().hexdigest()}")
        return urlencode(signed | {"X-Amz-Signature": signature}, quote_via=quote)

    def _use_time(self, timestamp: int) -> str:
        """Format a time as in 20240131T120000Z, and derive a new signing key if the date has changed."""
        time = _format_time(timestamp)
        date = time[:8]
        if date != self._date:
            self._derive_key(date)
        return time

    def _signature(self, time: str, canonical_request: str) -> str:
        text = f"AWS4-HMAC-SHA256\n{time}\n{self._scope}\n{sha256(canonical_request.encode()).hexdigest()}"
        return hmac.digest(self._daily_key, text.encode(), "sha256").hex()

    def _derive_key(self, date: str) -> None:
        scope = (date, self._region, self._service, "aws4_request")
        key = f"AWS4{self.key.secret.expose()}".encode()
        for part in scope:
            key = hmac.digest(key, part.encode(), "sha256")
        self._date, self._scope, self._daily_key = date, "/".join(scope), key


@lru_cache(maxsize=4)
def _format_time(timestamp: int) -> str:
    return datetime.fromtimestamp(timestamp, UTC).strftime("%Y%m%dT%H%M%SZ")
