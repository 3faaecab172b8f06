"""Keep TLS sessions for thousands of hosts, so that a new connection need not verify the certificates again.

Each of libcurl's session caches holds 25 hosts, and has no option for more, so hosts are spread over many caches.
A request with its own CAs or client certificate neither stores nor resumes a session (see `options.apply`).

Resuming skips the check of the certificate's dates, and yields a new session that can be resumed in turn. To end that
chain, each cache is replaced within an hour.
"""

from collections.abc import Callable
from zlib import crc32

import pycurl

CACHES = 256
MIN_AGE_SECONDS, MAX_AGE_SECONDS = 2700.0, 3300.0
"""The caches' lifetimes are spread over this range, so that the hosts do not all need a full handshake at once."""


def cache_index(host: str, port: int) -> int:
    return crc32(f"{host}:{port}".encode()) % CACHES


class TlsSessions:
    """One sender's session caches. `on_expired` receives the index of a cache that is about to be replaced."""

    def __init__(self, on_expired: Callable[[int], None]) -> None:
        self._on_expired = on_expired
        self._caches: dict[int, tuple[pycurl.CurlShare, float]] = {}

    def cache_for(self, host: str, port: int, now: float) -> pycurl.CurlShare:
        index = cache_index(host, port)
        if index in self._caches:
            cache, expires_at = self._caches[index]
            if now < expires_at:
                return cache
            self._on_expired(index)
        cache = pycurl.CurlShare()
        cache.setopt(pycurl.SH_SHARE, pycurl.LOCK_DATA_SSL_SESSION)
        lifetime = MIN_AGE_SECONDS + (MAX_AGE_SECONDS - MIN_AGE_SECONDS) * index / CACHES
        self._caches[index] = (cache, now + lifetime)
        return cache
