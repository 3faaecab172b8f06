"""Every broker implementation satisfies the `Broker` protocol."""

from __future__ import annotations

from tests.broker.conformance import Conformance


class TestEveryBackend(Conformance):
    """The conformance suite, run against each backend in `conftest.py`."""
