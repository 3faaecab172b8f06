-- An endpoint's source, and whether its requests carry that vendor's authentication.
--
-- `is_link_checked` is false for the rows of earlier releases until relay.store.endpoints.older_links has examined them.
-- functions: keep_link_for_older_releases

select lock_alone(array['endpoints'::regclass]);

alter table endpoints
    add column source text,
    add column sign_as_vendor boolean not null default false,
    -- Set while a handler has the `sign_as_vendor` that the upgrade gave it. Its requests keep their URL.
    add column omits_vendor_query boolean not null default false,
    add column is_link_checked boolean not null default false;

create trigger endpoints_source_link before insert or update of source, filter, metadata, secret_id on endpoints
for each row execute function keep_link_for_older_releases();
