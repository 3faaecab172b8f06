-- Deliveries that an explicit ack completed between attempts. See functions/irregular_deliveries.sql.
create index concurrently deliveries_acked_unsent on deliveries (endpoint_id, claimed_at)
where case when status = 'delivered' and attempts = 1 and success_at is null and acked_token is null
           then may_have_failed(last_error, acked_token, dead_at, due_at, claimed_at) end;
