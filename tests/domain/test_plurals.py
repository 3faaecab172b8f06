import pytest

from relay.domain.plurals import count_of, inflect


@pytest.mark.parametrize(("count", "expected"), [(0, "0 events"), (1, "1 event"), (2_500, "2,500 events")])
def test_a_regular_noun_agrees_with_its_count(count, expected):
    assert count_of(count, "event") == expected


def test_an_irregular_plural_is_used_as_given():
    assert count_of(2, "delivery", "deliveries") == "2 deliveries"
    assert [inflect(count, "is", "are") for count in (1, 1.5)] == ["is", "are"]
