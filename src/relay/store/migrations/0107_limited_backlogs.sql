-- The backlogs that Relay's own limits cause, as of the latest measurement: see queue/limited_backlogs.py.
create table limited_backlogs (
    endpoint_id uuid primary key,
    revision bigint not null,
    notice jsonb not null,
    measured_at timestamptz not null default now(),
    reporter_pid integer not null default pg_backend_pid()
);
