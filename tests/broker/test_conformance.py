"""Every broker implementation satisfies the `Broker` protocol."""

from tests.broker.conformance import Conformance


class TestEveryBackend(Conformance):
    """The conformance suite, run against each backend in `conftest.py`."""
