create index concurrently order_marks_of_tenant on order_marks (tenant, id);
