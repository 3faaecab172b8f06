"""Quick, repeatable runs of the fuzz targets. `make fuzz` searches much further."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from tests.fuzz.targets import SEEDS


@st.composite
def mutations(draw, seeds):
    """Replace a few short slices of a seed."""
    data = draw(st.sampled_from(seeds))
    for _ in range(draw(st.integers(0, 3))):
        start = draw(st.integers(0, len(data)))
        inserted = draw(st.binary(max_size=3) | st.text('"\\%:,/@[]{}?=0 \n', max_size=3).map(str.encode))
        data = data[:start] + inserted + data[start + draw(st.integers(0, 4)) :]
    return data


@pytest.mark.parametrize("target", SEEDS)
@settings(max_examples=60)
@given(data=st.data())
def test_parser_accepts_or_rejects_mutated_input(target, data):
    target(data.draw(mutations(SEEDS[target])))
