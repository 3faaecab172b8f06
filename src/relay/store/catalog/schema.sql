-- The event catalog: event types, their schemas, and the producers that violate them.
--
-- Types sort by their bytes in every database. JSON is stored as bytes, which keeps its order and allows any string.

-- The documentation of a tenant's event types.
create table event_types (
    tenant text not null references tenants,
    type text collate "C" not null check (type <> ''),
    description text not null,
    example bytea,
    archived boolean not null,
    deprecated boolean not null default false,
    schemas bytea,  -- The Svix API's JSON Schemas by version. Unlike the table `schemas`, these are never enforced.
    feature_flags text[] not null default '{}',  -- If there are any, a portal session needs one to see the type.
    group_name text,
    created_at timestamptz not null default now(),
    updated_at timestamptz not null default now(),
    svix_import jsonb,  -- See relay.store.svix.imports.
    channels bytea,  -- The documentation of each payload version: see relay.domain.schemas.channel_docs.
    primary key (tenant, type)
);

-- The types that not every reader gets in the same form.
create index event_types_restricted on event_types (tenant, type)
    where channels is not null or feature_flags <> '{}';

-- The JSON Schemas that validate events. A version's text never changes, so processes can cache it.
create table schemas (
    tenant text not null references tenants,
    type text collate "C" not null check (type <> ''),
    version integer not null check (version between 1 and 999999999),
    schema bytea not null,
    created_at timestamptz not null default now(),
    withdrawn_at timestamptz,  -- A withdrawn version keeps its row, so that its number is never reused.
    primary key (tenant, type, version)
);

-- Write `cache_changes`.
create trigger schemas_logged after insert or update or delete on schemas
    for each row execute function log_cache_change();
create trigger schemas_truncated after truncate on schemas execute function log_cache_change();

-- Each producer's latest run of errors with one cause. See relay.domain.notices.rejections.ProducerError.
-- A tenant keeps 100 rows.
create table producer_errors (
    tenant text not null,
    producer text not null,
    cause text not null,
    event_type text not null,  -- The type of the latest one.
    events bigint not null,
    first_at timestamptz not null,
    last_at timestamptz not null,
    revoked_key text,  -- For `auth_failed`, the name of the latest revoked key that a request had.
    primary key (tenant, producer, cause)
);
