-- Attempts that were sent over a minute after their claim. There are none with the default lease.
create index concurrently delivery_attempts_delayed on delivery_attempts (at) where wait_ms > 60000;
