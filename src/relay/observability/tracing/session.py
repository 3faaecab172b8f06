"""The HTTP session through which the OpenTelemetry exporter reaches the collector."""

# ruff: noqa: ANN401 - these methods pass requests' own arguments on

import ssl
from typing import Any

from requests import Session
from requests.adapters import HTTPAdapter
from requests.utils import should_bypass_proxies

from relay.portability.proxies import find_proxy


class CollectorSession(Session):
    """A session that accepts private certificate authorities. Its own `verify` wins over REQUESTS_CA_BUNDLE."""

    def __init__(self) -> None:
        super().__init__()
        self.mount("https://", _PrivateAuthorityAdapter())

    def merge_environment_settings(self, *args: Any, **options: Any) -> Any:
        settings = super().merge_environment_settings(*args, **options)
        if isinstance(self.verify, str):  # The exporter sets it from OTEL_EXPORTER_OTLP_CERTIFICATE.
            settings["verify"] = self.verify
        return settings


class _PrivateAuthorityAdapter(HTTPAdapter):
    """Verifies certificates without urllib3's strict profile, and trusts only the authorities that requests selects."""

    def __init__(self) -> None:
        super().__init__()
        self._for_collector = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self._for_proxy = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)

    def build_connection_pool_key_attributes(self, *args: Any, **options: Any) -> Any:
        host, pool = super().build_connection_pool_key_attributes(*args, **options)
        return host, {**pool, "ssl_context": self._for_collector}

    def proxy_manager_for(self, proxy: str, **options: Any) -> Any:
        if proxy.lower().startswith("https:"):
            options["proxy_ssl_context"] = self._for_proxy
        return super().proxy_manager_for(proxy, **options)

    def cert_verify(self, conn: Any, *args: Any, **options: Any) -> None:
        super().cert_verify(conn, *args, **options)
        # urllib3 loads the authorities only into the collector's context.
        if conn.proxy and not self._for_proxy.cert_store_stats()["x509"]:
            self._for_proxy.load_verify_locations(conn.ca_certs, conn.ca_cert_dir)


def proxy_variable(url: str) -> str | None:
    """Return the variable whose proxy requests uses for the URL, or None. requests also honors IPv4 ranges."""
    proxy = find_proxy(url)
    return None if proxy is None or should_bypass_proxies(url, None) else proxy.variable
