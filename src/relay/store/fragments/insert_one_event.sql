-- Write the event at the position that start_one_event took.
insert into journal (receipt_id, day, partition, tenant, source, event_id, type, schema, received_at, content_type,
                     payload_sha256, forwarded, hops, checked_us, assigned_us, channels, payload, number,
                     is_schema_pinned)
select $receipt, $day, $partition, $tenant, $source, event_id_of($receipt, $event_id), $type, $schema, $received_at,
       $content_type, $payload_sha256, $forwarded, $hops, $checked_us, $assigned_us, $channels, $payload, h.number,
       $is_schema_pinned
from head h
