"""Keep the first variants of an expensive test in CI, and leave the others to `make test-slow`."""

import pytest


def slow_after(count, cases):
    """Return cases for `pytest.mark.parametrize`, of which all but the first `count` are marked slow.

    A tuple is a case with several arguments.
    """
    return [
        pytest.param(*(case if isinstance(case, tuple) else (case,)), marks=() if index < count else pytest.mark.slow)
        for index, case in enumerate(cases)
    ]
