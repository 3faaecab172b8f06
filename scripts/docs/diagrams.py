"""Generate Mermaid state diagrams from the transition tables in the code."""

from collections.abc import Mapping
from enum import StrEnum

from relay.domain.delivery import circuit_breaker, lifecycle
from scripts.docs.state_tables import BREAKER_TRANSITIONS, DELIVERY_TRANSITIONS


def diagram[State: StrEnum, Move: StrEnum](start: State, moves: Mapping[tuple[State, Move], State]) -> str:
    """Render a transition table with one arrow per pair of states, labeled with all of its transitions."""
    arrows: dict[tuple[State, State], list[Move]] = {}
    for (state, move), next_state in moves.items():
        arrows.setdefault((state, next_state), []).append(move)
    lines = [f"    {state} --> {next_state}: {', '.join(labels)}" for (state, next_state), labels in arrows.items()]
    return "\n".join(["stateDiagram-v2", f"    [*] --> {start}", *lines, ""])


def code_block(mermaid: str) -> str:
    """Wrap a diagram in a Markdown code block."""
    return f"```mermaid\n{mermaid}```\n"


def delivery_diagram() -> str:
    """Render the delivery lifecycle."""
    return diagram(lifecycle.DeliveryStatus.PENDING, DELIVERY_TRANSITIONS)


def breaker_diagram() -> str:
    """Render the states of an endpoint's circuit breaker."""
    return diagram(circuit_breaker.BreakerState.CLOSED, BREAKER_TRANSITIONS)
