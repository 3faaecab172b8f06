"""Ask for the offer of an endpoint's missed events, and accept it."""

import re

from tests.services.resending.recoveries import recover


async def check(harness, endpoint):
    """Return the warnings of a plain recovery."""
    return " ".join((await recover(harness, since=None, endpoint=endpoint["id"]))["warnings"])


async def accept(harness, endpoint, offer):
    since = re.search(r"--missing-since ([^`\s]+)", offer)[1]
    await recover(harness, since=None, endpoint=endpoint["id"], missing_since=since)


async def tick(harness):
    """Keep events and changes out of each other's millisecond."""
    await harness.sql("select pg_sleep(0.002)")
