"""Checks of ordered delivery. They compare each first arrival with the earliest possible start of its turn."""

from collections import defaultdict
from itertools import pairwise

from tests.system.chaos.responses import PERMANENT, SUCCESS
from tests.system.chaos.timeline import NEVER, now


def one_event_has_the_turn(endpoint):
    """From its first request until it has finished, an event has its key to itself."""
    for _, started_at in _sequences(endpoint):
        for first, second in pairwise(sorted(started_at, key=started_at.get)):
            if started_at[second] < _finished_at(first):
                yield f"{second} arrived during the turn of {first}: {first.arrivals} and {second.arrivals}"


def events_keep_their_order(endpoint):
    """An event waits for every earlier event that was queued before its own turn came."""
    position = {event: index for index, event in enumerate(endpoint.customer.events)}
    for generations, started_at in _sequences(endpoint):
        released_at = {each: _released_at(each) for each in generations}
        for later in started_at:
            earlier = [each for each in generations if position[each.event] < position[later.event]]
            ahead = [each for each in earlier if each.ordered_at <= later.waiting_since]
            turn_at = max((released_at[each] for each in ahead), default=later.waiting_since)
            for each in earlier:
                if (each in ahead or each.confirmed_at < turn_at) and started_at[later] < released_at[each]:
                    yield f"{later} overtook {each.event.id}: {later.arrivals}, despite {each!r} and {each.arrivals}"


def _sequences(endpoint):
    """Yield each sequence's generations, and the times of their first arrivals. More can arrive during a check."""
    horizon, sequences = now(), defaultdict(list)
    for generation in endpoint.generations:
        if generation.sequence is not None:
            sequences[generation.sequence].append(generation)
    for generations in sequences.values():
        started = [(each, each.arrivals[0].at) for each in generations if each.arrivals]
        yield generations, {each: at for each, at in started if at < horizon}


def _finished_at(generation):
    return min(_ended_at(generation), generation.superseded_at)


def _ended_at(generation):
    """Return the earliest time at which the generation can have ended or been made unordered."""
    endpoint, arrivals = generation.endpoint, generation.arrivals
    idle_at = arrivals[-1].responded_at if arrivals else generation.queued_at
    times = [generation.acked_at, generation.unordered_at]
    # An erased event keeps its turn while its request is in flight, but not while a consumer has a lease.
    times += [at if endpoint.consumer == "pull" else max(at, idle_at) for at in generation.excuses.values()]
    is_final = generation.last_class == PERMANENT or (generation.last_class == SUCCESS and endpoint.ack == "response")
    scripts = filter(None, endpoint.script.values(generation.queued_at))
    is_unsent = any(script.outcome(generation.event) for script in scripts)
    if is_final or is_unsent or generation.may_be_replaced or generation.attempts >= generation.max_attempts:
        times.append(idle_at)
    return min(times)


def _released_at(generation):
    """Return the earliest time at which later events can go. A re-drive takes over a blocked key or an open turn."""
    later = generation.endpoint.deliveries[generation.event][generation.number + 1 :]
    by_redrive = _released_at(later[0]) if later else NEVER
    if generation.blocks_key and not generation.may_be_replaced:
        return min(
            generation.discarded_at, generation.excuses.get("erased", NEVER), generation.unordered_at, by_redrive
        )
    return min(_ended_at(generation), by_redrive)
