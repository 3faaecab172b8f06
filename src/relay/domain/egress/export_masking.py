"""Mask a URL for an export, which is meant to be committed.

An ordinary path stays, so that the file applies elsewhere. A path that holds a token is masked from its conventional
start to the end of the URL, because the token can span several segments.
"""

from __future__ import annotations

import re
from urllib.parse import urlsplit

from relay.domain.egress.masking import MASK, mask_url, url_credentials

# At these domains and their subdomains, anyone who knows the path can post. It may be short, or made of words.
_TOKEN_DOMAINS = (
    "api.day.app",
    "api.telegram.org",
    "cronitor.link",
    "discord.com",
    "discordapp.com",
    "hc-ping.com",
    "hkdk.events",
    "hooks.airtable.com",
    "integromat.com",
    "make.com",
    "maker.ifttt.com",
    "n8n.cloud",
    "nabu.casa",
    "nosnch.in",
    "ntfy.sh",
    "office.com",
    "pagerduty.com",
    "slack-gov.com",
    "slack.com",
    "smee.io",
    "webhook.site",
    "zapier.com",
)
# The usual hostnames of such services when they are self-hosted, and Home Assistant's port.
_TOKEN_HOST = re.compile(r"^(?:home-?assistant|mattermost|n8n|ntfy)\b|:8123$")
_NAMED_TOKEN = re.compile(r"[/;_-](?:(?:api)?key|password|secret|token)[/=:][^/]", re.IGNORECASE)

_CONVENTIONAL_START = re.compile(
    r"[^/?]*//[^/?]*"
    r"(?:/(?:api|auth|callbacks?|connect|events?|hooks?|in|inbound|incoming|ingest|notifications|notify|oauth2?|relay"
    r"|services|token|v[0-9](?:\.[0-9])?|webhooks?|)(?![^/]))*"
)


def mask_for_export(url: str) -> str:
    """Mask a valid HTTP URL's query values, and its path if that may hold a token."""
    parts = urlsplit(url)
    host = f".{parts.hostname}".rstrip(".")
    has_token = (
        url_credentials(url.partition("?")[0])
        or _NAMED_TOKEN.search(parts.path)
        or _TOKEN_HOST.search(parts.netloc.lower())
        or any(host.endswith(f".{domain}") for domain in _TOKEN_DOMAINS)
    )
    return mask_path(url) if has_token else mask_url(url)


def mask_path(url: str) -> str:
    """Mask a URL from the first path segment that is not a conventional one, such as `hooks` or `v1`.

    Files from 0.4.0 have every URL in this form, so it must not change.
    """
    address = url.partition("?")[0]
    start = _CONVENTIONAL_START.match(address)
    return f"{start[0]}/{MASK}" if start and start[0] != address else mask_url(url)
