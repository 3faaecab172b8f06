"""A made-up feature of this version that the previous release would mishandle. It needs a database of its own."""

from relay.store.db.migrate.functions import function_sources
from tests.support.releases import THIS_RELEASE


def gate(table, condition):
    """Return a statement that adds the feature to `gated_features`. `condition` reads the table's row as `r`."""
    entry = f"('{THIS_RELEASE}', 'teleportation', {condition})"
    listed = f"if t = '{table}' or t is null then return query values {entry}; end if;"
    return function_sources()["gated_features"].replace("$$ begin", f"$$ begin {listed}")
