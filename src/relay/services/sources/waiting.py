"""Warn how many waiting events will be signed with a vendor source's new secret.

The secret may belong to another account at the vendor, as in a switch from test mode to live mode. Relay cannot
distinguish that from a rotation, and would sign the old account's events as the new one's.
"""

from relay.domain.auth.secret import Secret
from relay.domain.auth.vendor_sources import stored_options
from relay.domain.endpoints.vendor_conflicts import has_public_key
from relay.domain.plurals import count_of
from relay.services.context import Context
from relay.store.sources.source_rows import SourceRow


async def warn_of_waiting_events(ctx: Context, before: SourceRow, secret: Secret | None) -> list[str]:
    if not _changes_signatures(before, secret):
        return []
    waiting = await ctx.sources.count_waiting(before.tenant, before.name)
    if not waiting.events and waiting.is_complete:
        return []
    at_least = "" if waiting.is_complete else "at least "
    dead = f", including {at_least}{waiting.dead:,} in the dead-letter queue" if waiting.dead else ""
    remedy = "Cancel or discard any that came from another account, such as a test account."
    return [f"The new secret will sign {at_least}{count_of(waiting.events, 'waiting event')}{dead}. {remedy}"]


def _changes_signatures(before: SourceRow, secret: Secret | None) -> bool:
    """Return whether the new secret drops an old one with which Relay could sign the source's events."""
    vendor = before.vendor
    if vendor is None or vendor.secret is None or secret is None:
        return False
    options = stored_options(vendor.provider, vendor.overrides)
    if options is None or not options.provider.needs_secret or has_public_key(options, secret):
        return False
    # A source can list several accounts' secrets. Adding one changes nothing for the events of the others.
    old_secrets = set(options.provider.secret_parts(vendor.secret.expose()))
    new_secrets = set(options.provider.secret_parts(secret.expose()))
    return not old_secrets.issubset(new_secrets)
