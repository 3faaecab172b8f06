"""The comparisons notice a value of an option that no case draws."""

from tests.store.fast_paths.options import undrawn_values
from tests.store.harness import event


async def test_only_the_endpoints_that_a_fast_path_was_given_count(comparison):
    store = comparison.store
    used, unused = await store.add_endpoints(2)
    await store.sql("update endpoints set ordering = 'key', delay_seconds = 5 where id = $1", unused)
    await comparison.run(lambda: store.append(event(to=[used])), fast=True)

    missing = await undrawn_values(comparison, "append_one_event")
    assert missing["ordering"] == ["key", "endpoint"]
    assert {"delay_seconds", "events_per_second", "svix_payload_retention"} <= missing.keys()


async def test_options_that_only_a_function_reads_count(comparison):
    assert (await undrawn_values(comparison, "claim_unblocked"))["adaptive_concurrency"] == [True, False]
