"""The model accepts a documented result that the seeds reach only with rare timing."""

from tests.system.chaos import checks
from tests.system.chaos.operations import steps
from tests.system.chaos.responses import OK, RETRY, RETRY_TOO_LATE
from tests.system.chaos.settling import settle
from tests.system.chaos.world import Mode, World


def test_resume_restarts_a_waiting_retry(installation):
    world = World(installation, 1, mode=Mode(1))
    with world.connected():
        world.begin("resume an endpoint whose retry is postponed")
        customer = steps.create_customer(world, uses_ordering=False)
        endpoint = steps.create_endpoint(world, customer, consumer="push", types=["stock.low"])
        event = steps.event_for(world, endpoint, statuses=(RETRY_TOO_LATE, RETRY, OK))
        steps.post(world, customer, [event])
        settle(world, endpoint)
        steps.pause(world, endpoint)

        steps.resume(world, endpoint)

        world.wait_for_no("running restart", lambda: world.fetch("select id from recoveries where status = 'running'"))
        row = settle(world, endpoint)[event]
        assert (row["status"], row["generation"]) == ("delivered", 1)
        checks.run(endpoint, *checks.OF_AN_ENDPOINT)
