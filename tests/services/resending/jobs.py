"""Run the jobs that resend events."""

from tests.services.resending.recoveries import step


async def run_jobs(harness):
    while await step(harness):
        pass
