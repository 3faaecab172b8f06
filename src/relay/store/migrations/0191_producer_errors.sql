-- Each producer's latest series of errors. It holds no payload values. Older processes ignore it.
create table producer_errors (
    tenant text not null,
    producer text not null,
    cause text not null,
    event_type text not null,
    events bigint not null,
    first_at timestamptz not null,
    last_at timestamptz not null,
    primary key (tenant, producer, cause)
);
