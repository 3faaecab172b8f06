-- The irregular deliveries that deliveries_troubled omits. See functions/irregular_deliveries.sql.
create index concurrently deliveries_late on deliveries (endpoint_id, coalesce(success_at, claimed_at))
where case when status = 'delivered' and attempts = 1
           then may_have_failed(last_error, acked_token, dead_at, due_at, claimed_at)
                or is_claimed_late(id, coalesce(success_at, claimed_at)) end;
