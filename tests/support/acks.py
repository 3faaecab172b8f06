"""Acks for tests that call the store."""

from functools import partial

from relay.domain.delivery.acks import AckedVia
from relay.store.queue.acks import AckRequest

manual_ack = partial(AckRequest, via=AckedVia.MANUAL, actor="key:admin")
"""Build a request that completes a delivery in any state."""
