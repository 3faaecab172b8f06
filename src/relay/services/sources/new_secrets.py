"""Decide the overlap of the secret that a vendor source replaces, and retry its kept requests after a change."""

from collections.abc import Mapping

from relay.domain.auth.secret import Secret
from relay.domain.vendors.correction import verifies
from relay.domain.vendors.options import SCHEME_OPTIONS, VendorOptions
from relay.services.context import Context, store_errors
from relay.services.left_behind import quoted_command
from relay.services.sources.rejections import RejectionsRetried, retry_all_rejections
from relay.store.sources.rejections import START
from relay.store.sources.source_rows import SourceRow
from relay.web.errors import ProblemError
from relay.wording.commands import Name


async def choose_overlap(ctx: Context, source: SourceRow, options: VendorOptions, secret: Secret) -> float:
    """Return how long the replaced secret stays valid after a rotation to `secret`.

    A secret that was simply wrong gets no overlap, so that it signs nothing for the handlers. Relay knows that only if
    the source has never accepted a request, and the new secret verifies a kept one.

    If the rotation corrects a secret that has verified nothing, return the rest of the earlier secret's overlap.
    """
    vendor = source.vendor
    assert vendor is not None, "only a vendor source keeps requests"
    if vendor.has_unused_secret and (expires_at := source.previous_secret_expires_at):
        is_undone = secret == (await ctx.sources.vendor_secrets(source.tenant))[source.name].previous_secret
        return 0.0 if is_undone else max(0.0, (expires_at - ctx.deps.runtime.now()).total_seconds())
    if vendor.last_event or vendor.last_duplicate:
        return ctx.deps.secret_overlap_seconds
    size_limit = vendor.size_limit(ctx.deps.limits.payload)
    after = START
    while found := await ctx.deps.rejections.read_next(source, after):
        after, copies = found
        for copy in copies:
            if verifies(options, secret, copy, size_limit):
                return 0.0
            await ctx.deps.runtime.sleep(0)  # Many copies must not stall other requests.
    return ctx.deps.secret_overlap_seconds


def changes_scheme(old: Mapping[str, object], new: Mapping[str, object]) -> bool:
    """Return whether a source's new options verify requests in another way."""
    return any(old.get(name) != new.get(name) for name in SCHEME_OPTIONS)


async def retry_kept_requests(
    ctx: Context, source: SourceRow, base_url: str
) -> tuple[RejectionsRetried | None, list[str]]:
    """Retry a source's kept requests once a change to its verification is committed.

    Return the counts if there was a retry, and a warning if it did not finish.
    """
    retried = None
    try:
        with store_errors():
            if not await ctx.deps.rejections.count(source):
                return None, []
        retried = await retry_all_rejections(ctx.client, source.id, base_url)
        if retried.next_cursor is None:
            return retried, []
        cause = "Relay ran out of time."
    except ProblemError as error:  # The change is saved, so the request must not report a failure.
        cause = error.problem.detail
    command = quoted_command(ctx, "sources", "rejections", Name(source.name), "--retry")
    return retried, [f"{source.name} was changed, but not every kept request was retried. {cause} Run {command}."]
