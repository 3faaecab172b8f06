"""Write CSV (RFC 4180) in which a spreadsheet finds no formula."""

import csv
import io
import re
from collections.abc import Iterable

# Matches the position before text that could start a formula, such as "=1+1" or "@SUM(A1)".
# Where the list separator is a semicolon, a spreadsheet can also start a cell after a semicolon or a line break.
# Some accept the full-width forms of the signs.
_BEFORE_FORMULA = re.compile(r'^(?=[\t\r\n])|(?:^|(?<=[;\t\r\n]))(?=[ "]*[-=+@\uff0d\uff1d\uff0b\uff20])')


def csv_lines(rows: Iterable[Iterable[object]]) -> str:
    """Return a line for each row. None is an empty cell, and an apostrophe precedes anything like a formula."""
    lines = io.StringIO()
    writer = csv.writer(lines)
    for row in rows:
        writer.writerow([_BEFORE_FORMULA.sub("'", cell) if isinstance(cell, str) else cell for cell in row])
    return lines.getvalue()
