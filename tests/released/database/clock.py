"""Add a finished backward step of the database's clock to the scenario."""

import asyncio

_READ_AHEAD = "insert into clock_periods (number, read_at) values (1, now() + interval '10 minutes')"
_AGE_STEP = """
update clock_periods set read_at = read_at - interval '1 day' where step is not null and not is_shifting returning step
"""


def set_back(relay):
    """Leave a reading from the future, so that the first service to start notices a step."""
    asyncio.run(relay.fetch(_READ_AHEAD))


def finish_step(scenario, relay):
    """Wait for the shift, and move the step into the past. Otherwise, the recorded jobs would cover future events."""
    scenario.wait_until("the stored times are shifted", lambda: asyncio.run(relay.fetch(_AGE_STEP)))
