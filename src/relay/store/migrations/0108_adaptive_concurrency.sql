-- Adaptive concurrency. It needs no upgrade gate: an older dispatcher ignores response times, but obeys `max_in_flight`.

select lock_alone(array['endpoints'::regclass]);

alter table endpoints
    add column adaptive_concurrency boolean not null default false,
    add column max_in_flight_is_explicit boolean not null default false;
