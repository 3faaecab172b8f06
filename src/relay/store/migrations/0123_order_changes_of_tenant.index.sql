create index concurrently order_changes_of_tenant on order_changes (tenant, next_step_at);
