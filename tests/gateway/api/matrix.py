"""Keep a covering sample of a two-dimensional test matrix in CI."""

import pytest


def diagonal(rows, columns):
    """Return every `(row, column)` case. A sample that has each row and each column runs always; the rest are slow."""
    rows, columns = list(rows), list(columns)
    sample = {(step % len(rows), step % len(columns)) for step in range(max(len(rows), len(columns)))}
    return [
        pytest.param(row, column, marks=() if (i, j) in sample else pytest.mark.slow)
        for i, row in enumerate(rows)
        for j, column in enumerate(columns)
    ]
