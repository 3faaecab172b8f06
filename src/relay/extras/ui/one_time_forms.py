"""Let a form act only once, even if it is submitted twice or to two gateways.

Every posted form gets a random token in the hidden field `once`. A handler that creates or sends something claims the
token first.
"""

import re
from itertools import count

from relay.domain.auth.credentials import hash_secret
from relay.domain.auth.portal import PortalQuota
from relay.domain.runtime import Runtime
from relay.services.context import Client, Context, query
from relay.store.auth.signed_requests import SignedRequest, SignedRequests

ONCE = "once"

_REMEMBERED_SECONDS = 12 * 3600.0
"""As long as a console session lasts."""

_RANDOM_BYTES = 16
_SOURCE = "console"
"""The source under which the table of signed requests stores tokens. A real source's requests have other digests."""

# Users' text cannot match, because templates escape its quotes and angle brackets.
_POSTED_FORM = re.compile(r'<form\s[^>]*\bmethod="post"[^>]*>')


class DuplicateSubmission(Exception):
    """A one-time form was submitted again."""


def add_tokens(markup: str, runtime: Runtime) -> str:
    """Give each posted form in rendered HTML its own token."""
    page, numbers = runtime.entropy(_RANDOM_BYTES).hex(), count()
    return _POSTED_FORM.sub(
        lambda form: f'{form[0]}<input type="hidden" name="{ONCE}" value="{page}{next(numbers)}">', markup
    )


@query(portal=True)
async def count_stored_token(ctx: Context, quota: PortalQuota) -> None:
    """Limit how many tokens of sessions or forms a restricted customer can make Relay store."""
    await ctx.use_portal_quota(quota)


async def claim_token(client: Client, token: str) -> None:
    """Raise `DuplicateSubmission` if any process has already claimed the token."""
    if not token:
        return
    await count_stored_token(client, PortalQuota.CONSOLE_FORMS)
    request = _as_request(client, token)
    # The table keeps the first random value stored for a token. Getting another one back means a duplicate.
    claim = client.deps.runtime.entropy(_RANDOM_BYTES)
    stored = await client.deps.store(SignedRequests).claim([(request, claim)], seconds=_REMEMBERED_SECONDS)
    if stored[request] != claim:
        raise DuplicateSubmission


async def release_token(client: Client, token: str) -> None:
    """Let a form that changed nothing be submitted again."""
    if token:
        await client.deps.store(SignedRequests).release(_as_request(client, token))


def _as_request(client: Client, token: str) -> SignedRequest:
    return SignedRequest(client.caller.tenant, _SOURCE, hash_secret(token))
