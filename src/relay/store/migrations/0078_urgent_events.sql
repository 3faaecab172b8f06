-- How many urgent operational events a tenant has caused in its latest minute with any.
create table urgent_events (
    tenant text primary key,
    since timestamptz not null,
    count integer not null
);
