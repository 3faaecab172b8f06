"""Limit the exports that one process runs at a time."""

from collections.abc import Iterator
from contextlib import contextmanager

from relay.web.errors import ProblemError, too_many_requests

MAX_EXPORTS = 16
MAX_PER_ORGANIZATION = 8
MAX_PER_TENANT = 2

_BUSY = too_many_requests("Too many exports are running. Try again when one has finished.", retry_after_seconds=10)


class ExportSlots:
    """The running exports, by the tenant that asked for them and by its organization."""

    def __init__(self) -> None:
        self._tenants: list[str] = []
        self._organizations: list[str] = []

    @contextmanager
    def hold(self, tenant: str, organization: str) -> Iterator[None]:
        """Hold a slot during the block. Raise `ProblemError` (`rate_limited`) if none is free."""
        if (
            len(self._tenants) >= MAX_EXPORTS
            or self._organizations.count(organization) >= MAX_PER_ORGANIZATION
            or self._tenants.count(tenant) >= MAX_PER_TENANT
        ):
            raise ProblemError(_BUSY)
        self._tenants.append(tenant)
        self._organizations.append(organization)
        try:
            yield
        finally:
            self._tenants.remove(tenant)
            self._organizations.remove(organization)
