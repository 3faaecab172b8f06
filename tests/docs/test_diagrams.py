"""The documentation's state diagrams match the transition tables."""

import re

from relay.domain.delivery import circuit_breaker
from scripts.docs.diagrams import breaker_diagram, delivery_diagram, diagram
from scripts.docs.state_tables import BREAKER_TRANSITIONS, DELIVERY_TRANSITIONS, BreakerTransition

ARROW = re.compile(r"    (\w+) --> (\w+): (\w+(?:, \w+)*)")


def arrows(text: str) -> dict[tuple[str, str], str]:
    """Parse a diagram into a mapping from (state, label) to the next state."""
    targets: dict[tuple[str, str], str] = {}
    for line in text.splitlines()[2:]:
        arrow = ARROW.fullmatch(line)
        assert arrow, line
        targets |= {(arrow[1], label): arrow[2] for label in arrow[3].split(", ")}
    return targets


def test_delivery_diagram_matches_its_table() -> None:
    assert arrows(delivery_diagram()) == DELIVERY_TRANSITIONS


def test_breaker_diagram_matches_its_table() -> None:
    assert arrows(breaker_diagram()) == BREAKER_TRANSITIONS


def test_transitions_between_same_states_share_arrow() -> None:
    state, transition = circuit_breaker.BreakerState, BreakerTransition
    table = {
        (state.CLOSED, transition.TRIP): state.OPEN,
        (state.OPEN, transition.PROBE): state.CLOSED,
        (state.OPEN, transition.RELEASE): state.CLOSED,
    }

    assert diagram(state.CLOSED, table) == (
        "stateDiagram-v2\n    [*] --> closed\n    closed --> open: trip\n    open --> closed: probe, release\n"
    )
