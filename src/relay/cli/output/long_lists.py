"""Print a JSON array of any length in bounded memory."""

import json
from collections.abc import Iterable

from relay.cli.api import exact_json
from relay.cli.output.spool import spooled
from relay.cli.output.streams import Streams


def print_array(streams: Streams, items: Iterable[object], *, key: str | None = None) -> None:
    """Print the items like `Streams.document`, inside an object if `key` is given. Print nothing if `items` raises."""
    opening, closing = ("[", "]") if key is None else (f"{{\n  {json.dumps(key)}: [", "]\n}")
    array_line = "\n" if key is None else "\n  "
    item_line = f"{array_line}  "
    texts = (exact_json.dumps(item, indent=2).replace("\n", item_line).encode() for item in items)
    with spooled(texts) as (count, spooled_texts), streams.writing() as out:
        out.write(opening)
        for number, text in enumerate(spooled_texts):
            out.write(f"{',' if number else ''}{item_line}{text.decode()}")
        out.write(f"{array_line if count else ''}{closing}\n")
