"""Decide the overlap of the secret that a vendor source replaces, and retry its kept requests with the new one."""

from __future__ import annotations

from relay.domain.auth.secret import Secret
from relay.domain.vendors.correction import verifies
from relay.domain.vendors.options import VendorOptions
from relay.services.context import Context, store_errors
from relay.services.left_behind import quoted_command
from relay.services.sources.rejections import retry_all_rejections
from relay.store.sources.rejections import START
from relay.store.sources.source_rows import SourceRow
from relay.web.problems import ProblemError
from relay.wording.commands import Name


async def choose_overlap(ctx: Context, source: SourceRow, options: VendorOptions, secret: Secret) -> float:
    """Return how long the replaced secret stays valid after a rotation to `secret`.

    A secret that was simply wrong gets no overlap, so that it signs nothing for the handlers. Relay knows that only if
    the source has never accepted a request, and the new secret verifies a kept one.
    """
    vendor = source.vendor
    assert vendor is not None, "only a vendor source keeps requests"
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


async def retry_kept_requests(ctx: Context, source: SourceRow, base_url: str) -> list[str]:
    """Retry a source's kept requests once its new secret is committed. Warn if the retry does not finish."""
    try:
        with store_errors():
            has_kept = await ctx.deps.rejections.count(source) > 0
        if not has_kept or await retry_all_rejections(ctx.client, source.id, base_url):
            return []
        cause = "Relay ran out of time."
    except ProblemError as error:  # The secret is saved, so the request must not report a failure.
        cause = error.problem.detail
    command = quoted_command(ctx, "sources", "rejections", Name(source.name), "--retry")
    return [f"{source.name} has its new secret, but not every kept request was retried. {cause} Run {command}."]
