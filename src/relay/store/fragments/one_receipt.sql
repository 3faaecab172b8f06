-- A receipt with its event's details, but without the payload.
select r.id, r.rules_version, r.expected, r.acked, r.discarded, r.redriven, r.reason::text as reason,
       r.outcome::text as outcome, r.closed_at, r.unrouted_at, r.routed_at, r.deliver_at, j.event_id, j.type, j.schema, j.tenant,
       shown_source(j.type, j.source) as source, is_test_event(j.source) or is_source_test(j.forwarded) as is_test,
       j.received_at, j.partition, j.number, j.content_type, j.payload_sha256, octet_length(j.payload) as payload_bytes, j.checked_us, j.assigned_us,
       j.committed_at, j.erased_at, r.canceled_at, coalesce(j.channels, '{}') as channels,
       jsonb_path_query_first(j.forwarded, 'strict $[*] ? (@[0] == "relay-query")[1]') #>> '{}' as query,
       has_unreadable_mark(j.forwarded) as is_unreadable,
       r.expected = 0 and names_no_customer(r.id) as names_no_customer, is_sealed(r.id),
       is_from_vendor(j.tenant, j.source, j.received_at, j.forwarded),
       has_passed_endpoint(r.tenant, r.id)
from receipts r join journal j on j.day = $journal_day and j.receipt_id = r.id
where r.tenant = $tenant and r.id = $id and r.void_at is null
