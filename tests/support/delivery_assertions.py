"""Compare the events that Relay accepted with the requests that the receiver got."""

from collections import defaultdict
from collections.abc import Iterable, Mapping

from relay.extras.testkit.arrivals import Arrival
from tests.support.producer import Event
from tests.support.raw_http import Reply


def event_id_of(arrival: Arrival) -> str:
    """Return the request's `Relay-Event-Id`."""
    return next(value for name, value in arrival.headers if name.lower() == "relay-event-id")


def assert_all_delivered(arrivals: Iterable[Arrival], accepted: Mapping[str, Reply], sent: Iterable[Event]) -> None:
    """Assert that every accepted event arrived unchanged, always with a delivery id from its 202 response."""
    bodies = {event.key: event.body for event in sent}
    ids = defaultdict(set)
    for arrival in arrivals:
        assert arrival.body == bodies[event_id_of(arrival)]
        ids[event_id_of(arrival)].add(arrival.delivery_id)
    expected = {key: {delivery["id"] for delivery in reply.json()["deliveries"]} for key, reply in accepted.items()}
    assert ids == expected
