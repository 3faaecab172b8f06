-- What endpoints need for the Svix-compatible API: channels, other ways to name them, a signature profile, and retries
-- of every response.
alter type signature_profile add value 'svix';

select lock_alone(array['endpoints'::regclass]);

alter table endpoints
    add column channels text[] not null default '{}',
    -- The tenant's own ID for the endpoint.
    add column uid text,
    -- The endpoint's ID on the Svix server that it was imported from.
    add column svix_id text,
    drop constraint endpoints_retry_on_check,
    add constraint endpoints_retry_on_check check (retry_on in ('transient', 'any', 'all'));

create unique index endpoints_uid on endpoints (tenant, uid) where uid is not null and removed_at is null;
-- Removed endpoints are included, because a list's iterator may name one.
create unique index endpoints_svix_id on endpoints (tenant, svix_id, coalesce(removed_at, 'infinity'))
    where svix_id is not null;
