create index concurrently endpoint_state_unhealthy on endpoint_state (least(first_failed_at, failing_since), endpoint_id)
where least(first_failed_at, failing_since) > '-infinity';
