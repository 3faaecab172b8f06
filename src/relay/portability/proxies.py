"""Find the proxy for one URL by the standard library's rules. The Python client has the same rules."""

import os
from typing import NamedTuple
from urllib.parse import urlsplit
from urllib.request import getproxies, proxy_bypass


class Proxy(NamedTuple):
    """A proxy's URL, which may contain a password, and the name of the variable that holds it."""

    url: str
    variable: str


def find_proxy(url: str) -> Proxy | None:
    """Return the proxy that the environment selects for the URL, or None."""
    parts, proxies = urlsplit(url), getproxies()
    scheme = parts.scheme if parts.scheme in proxies else "all"
    if scheme not in proxies:
        return None
    # NO_PROXY can list a host with its port, or an IPv6 address without brackets.
    if proxy_bypass(parts.netloc.rpartition("@")[2]) or proxy_bypass(parts.hostname or ""):
        return None
    value, name = proxies[scheme], f"{scheme}_proxy"
    variables = (each for each in (name, name.upper()) if os.environ.get(each) == value)
    return Proxy(value if "://" in value else f"http://{value}", next(variables, "the system's proxy settings"))
