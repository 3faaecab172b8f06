"""Search every table and log for private data, because the API cannot show that no copy remains."""

import re
from hashlib import sha256

from tests.system.chaos.model import TEST_TYPE

_MARKERS = re.compile(r"private-\d+\.|subject-\w+|vendor-token-\d+|wh(?:sec|sk)_[\w+/]{32}")


def only_erased_data_is_gone(world):
    """Logs never hold a payload, and neither logs nor tables hold a subject, a vendor's token or a signing secret."""
    rows = _all_rows(world)
    decoded = re.sub(r"\\x((?:[0-9a-f]{2})+)", lambda found: bytes.fromhex(found[1]).decode("latin-1"), rows)
    stored, hashes = set(_MARKERS.findall(decoded)), set(re.findall(r"(?<![0-9a-f])[0-9a-f]{64}", rows))
    if logged := _MARKERS.findall("".join(service.log.read_text() for service in world.installation.services)):
        yield f"the logs contain {set(logged)}"
    if secrets := {each for each in stored if not each.startswith("private-")}:
        yield f"a table contains {secrets}"
    for customer in (world.organization, *world.all_customers):
        for event in (each for each in customer.events if each.type != TEST_TYPE):
            if event.is_erased:
                bodies = {event.body, *(each.body for at in customer.all_endpoints for each in at.arrivals_of(event))}
                if event.private in stored or any(sha256(body).hexdigest() in hashes for body in bodies):
                    found = [row[:400] for row in decoded.splitlines() if event.private in row] or "its hash"
                    yield f"{event.id} was erased, but a table still has {found}"
            elif event.private not in stored:
                yield f"the payload of {event.id} is gone, but no operation erased it"


def _all_rows(world):
    queries = "select format('select %L || t::text from only %I t', tablename, tablename) from pg_tables"
    tables = world.fetch(f"{queries} where schemaname = 'public'")
    return "\n".join(row[0] for row in world.fetch(" union all ".join(row[0] for row in tables)))
