create index concurrently endpoints_canceling_due on endpoints (canceling_due_at)
    where canceling_after is not null and removed_at is null;
