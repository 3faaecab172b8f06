-- The irregular deliveries that deliveries_troubled omits. See functions/irregular_deliveries.sql.
create index concurrently deliveries_late on deliveries (endpoint_id, claimed_at)
where case when status = 'delivered' and attempts = 1 then last_error is not null or is_claimed_late(id, claimed_at) end;
