"""Page through the dead letters of a scope, one tenant after another."""

from collections.abc import Sequence
from dataclasses import dataclass

from relay.domain.auth.references import is_reference
from relay.domain.auth.tenants import AllTenants
from relay.services.context import Context
from relay.web.errors import ErrorCode, reject
from relay.web.paging import Paginator

MAX_TENANTS = 100
"""The most tenants that one call covers."""


@dataclass(frozen=True, slots=True)
class TenantWalk[P]:
    """Across tenants, a cursor is the next tenant's ID, a period, and that tenant's own cursor if it has one."""

    scope: str | AllTenants
    paginator: Paginator[P]

    async def start(self, ctx: Context, cursor: str | None) -> tuple[Sequence[str], P | None]:
        """Return the tenants to cover, and the position in the first. An extra tenant shows that more follow."""
        first = self.scope if isinstance(self.scope, str) else ""
        if cursor is not None and not first:
            first, _, cursor = cursor.rpartition(".")
            if not is_reference(first):
                raise reject(ErrorCode.BAD_CURSOR, "The cursor is not valid for this list. Start again without one.")
            cursor = cursor or None
        position = None if cursor is None else self.paginator.read_cursor(cursor)
        tenants = await ctx.deps.dead_letters.owners(self.scope, first=first, limit=MAX_TENANTS + 1)
        return tenants, position if first in tenants else None

    def cursor(self, tenant: str, position: P | None) -> str | None:
        own = None if position is None else self.paginator.write_cursor(position)
        return own if isinstance(self.scope, str) else f"{tenant}.{own or ''}"
