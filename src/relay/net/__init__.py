"""Outbound HTTP: libcurl, DNS, SSRF protection at connect time, size limits and timeouts.

This package sends fully built requests and reports the results. `relay.domain` classifies the results.
"""

from relay.net.ca_bundle import CaBundleNotFound
from relay.net.limits import ResolverLimits, SendLimits
from relay.net.sender import HttpSender

__all__ = ["CaBundleNotFound", "HttpSender", "ResolverLimits", "SendLimits"]
