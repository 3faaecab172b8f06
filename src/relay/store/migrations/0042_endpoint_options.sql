-- Add delivery options to endpoints, and move the receivers' credentials to `secrets`.
--
-- `config_secret_id` refers to one encrypted document with the endpoint's credentials. `is_masked` means that the other
-- columns hold only masked values. Encryption needs a key, so gateways convert the existing rows after they start.
select lock_alone(array['endpoints'::regclass, 'secrets'::regclass]);
alter table endpoints
    add column retry_on text not null default 'transient' check (retry_on in ('transient', 'any')),
    add column success_statuses smallint[] not null default '{}',
    add column method text not null default 'POST' check (method in ('POST', 'PUT', 'PATCH')),
    add column description text,
    add column metadata jsonb not null default '{}',
    add column tls jsonb,
    add column oauth2 jsonb,
    add column config_secret_id uuid references secrets (id),
    add column is_masked boolean not null default false;

create index endpoints_config_secret on endpoints (config_secret_id) where config_secret_id is not null;
create index endpoints_unmasked on endpoints (id) where not is_masked;
