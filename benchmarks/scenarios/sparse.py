"""10,000 healthy customers with TLS receivers, at 100 events per second.

This is a shorter run of `customers` at half its rate. Most customers are too quiet to keep a connection open.
"""

from benchmarks.deployment import Deployment
from benchmarks.meter import Figures
from benchmarks.scenarios import customers


async def measure(relay: Deployment) -> Figures:
    return await customers.measure(relay, rate=100, seconds=20)
