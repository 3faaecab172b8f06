"""Expire leases at once, so that a test can use long timeouts and still need not wait for a lease."""


async def expire_leases(installation):
    """End the lease of every in-flight delivery. Kill or freeze the dispatchers that hold them first."""
    await installation.fetch("update deliveries set lease_until = now() where lease_token is not null")
