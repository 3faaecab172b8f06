"""Stop claiming for endpoints whose scripts cannot get a worker, so that their deliveries wait without a slot."""

from collections import deque
from collections.abc import Callable, Collection
from uuid import UUID

from relay.dispatcher.pipeline.endpoint_queues import EndpointQueue, EndpointQueues
from relay.domain.runtime import Runtime

CHECK_SECONDS = 0.05
"""The interval between checks for space in a tenant's queue of script calls.

A full queue of slow calls takes longer than this to empty.
"""


class ScriptWaits:
    """The waiting endpoints of each tenant, in the order in which they resume.

    `free_places` returns how many more calls a tenant can queue. `notify_due` gives endpoints a turn at a claim.
    """

    def __init__(
        self,
        queues: EndpointQueues,
        *,
        free_places: Callable[[str], int],
        notify_due: Callable[[Collection[UUID]], None],
        runtime: Runtime,
    ) -> None:
        self._queues = queues
        self._free_places = free_places
        self._notify_due = notify_due
        self._runtime = runtime
        self._waiting: dict[str, deque[UUID]] = {}

    async def wait(self, tenant: str, queue: EndpointQueue) -> None:
        """Stop claims for an endpoint until its tenant can queue script calls again.

        The call for a tenant's first waiting endpoint resumes all of them, and returns after the last. Other calls
        return at once.
        """
        # Lower the endpoint's concurrency limit (`window`), or its next claim would overflow the worker's queue again.
        queue.window = max(1, min(queue.window, queue.in_flight))
        if queue.endpoint in self._queues.awaiting_script:
            return
        self._queues.awaiting_script.add(queue.endpoint)
        if tenant in self._waiting:
            self._waiting[tenant].append(queue.endpoint)
            return
        waiting = self._waiting[tenant] = deque([queue.endpoint])
        while waiting:
            await self._runtime.sleep(CHECK_SECONDS)
            count = min(len(waiting), self._free_places(tenant))
            resumed = [waiting.popleft() for _ in range(count)]
            if resumed:
                self._queues.awaiting_script.difference_update(resumed)
                self._notify_due(resumed)
        del self._waiting[tenant]
