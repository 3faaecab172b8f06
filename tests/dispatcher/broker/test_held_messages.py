"""The messages that a consumer has read but not acknowledged."""

from uuid import UUID

from relay.broker import Message
from relay.dispatcher.broker.consumer import HeldMessages

ENDPOINT = UUID(int=99)


def message(name: str, *numbers: int) -> Message:
    return Message(name, tuple(UUID(int=number) for number in numbers))


def ids(*numbers: int) -> list[UUID]:
    return [UUID(int=number) for number in numbers]


def test_message_is_done_when_all_ids_are_settled() -> None:
    held = HeldMessages()
    held.add([message("a", 1, 2), message("b", 3)])
    assert held.settle(ids(1, 2, 3), dict.fromkeys(ids(2), ENDPOINT)) == ["b"]
    assert held.settle(ids(2), {}) == ["a"]
    assert len(held) == 0


def test_unrequested_id_keeps_its_message() -> None:
    held = HeldMessages()
    held.add([message("a", 1, 2)])
    assert held.settle(ids(1), {}) == []
    assert held.fresh() == ids(2)


def test_leftover_id_has_endpoint_and_is_not_fresh() -> None:
    held = HeldMessages()
    held.add([message("a", 1, 2)])
    held.settle(ids(1, 2), dict.fromkeys(ids(2), ENDPOINT))
    assert (held.fresh(), held.left_over()) == ([], [(UUID(int=2), ENDPOINT)])


def test_redelivered_message_is_not_duplicated() -> None:
    held = HeldMessages()
    held.add([message("a", 1)])
    held.settle(ids(1), dict.fromkeys(ids(1), ENDPOINT))
    held.add([message("a", 1)])
    assert (held.fresh(), held.settle(ids(1), {})) == ([], ["a"])


def test_one_delivery_in_two_messages_finishes_both() -> None:
    held = HeldMessages()
    held.add([message("a", 1, 2), message("b", 1, 3)])
    assert held.settle(ids(1, 2, 3), {}) == ["a", "b"]


def test_message_with_only_held_ids_is_redundant() -> None:
    held = HeldMessages()
    assert held.add([message("a", 1, 2)]) == []
    assert held.add([message("a", 1, 2), message("b", 2), message("c", 2, 3)]) == ["b"]
    assert held.settle(ids(1, 2, 3), {}) == ["a", "c"]


def test_message_is_not_redundant_after_its_ids_are_claimed() -> None:
    held = HeldMessages()
    held.add([message("a", 1, 2)])
    held.settle(ids(1), {})
    assert held.add([message("b", 1)]) == []


def test_trim_gives_up_the_oldest_deliveries_but_none_before_its_first_claim() -> None:
    held = HeldMessages()
    held.add([message("a", 1, 2), message("b", 2, 3), message("c", 4)])
    assert held.trim(2) == ([], set())
    held.settle(ids(1, 2, 3), dict.fromkeys(ids(1, 2, 3), ENDPOINT))
    assert held.trim(2) == (["a"], {ENDPOINT})
    assert held.settle(ids(1, 2, 3, 4), {}) == ["b", "c"]


def test_pop_all_returns_everything() -> None:
    held = HeldMessages()
    held.add([message("a", 1), message("b", 2)])
    assert held.pop_all() == (["a", "b"], ids(1, 2))
    assert (len(held), held.settle([], {})) == (0, [])
