from relay.domain.exception_chains import causes


def test_each_cause_appears_once_even_in_a_circular_chain():
    outer, middle, inner = ValueError(), KeyError(), OSError()
    outer.__cause__, middle.__context__ = middle, inner
    assert causes(outer) == [outer, middle, inner]
    inner.__context__ = outer
    assert causes(outer) == [outer, middle, inner]
