create index concurrently endpoints_skipping on endpoints (tenant) where status = 'disabled' and when_disabled = 'skip';
