-- Transformation scripts. Older gateways do not write these columns, so their updates keep an endpoint's script.

select lock_alone(array['endpoints'::regclass, 'secrets']);

-- `transformation_enabled` is null if the endpoint has no script. The latest revision's number stays after a removal,
-- so that no number is used twice.
alter table endpoints
    add column transformation_revision integer not null default 0,
    add column transformation_enabled boolean;

-- A revision's code and variables never change. The secret holds the variables, if there are any.
create table transformations (
    endpoint_id uuid not null references endpoints,
    revision integer not null,
    code text not null,
    variable_names text[] not null,
    secret_id uuid references secrets,
    by_customer boolean not null,
    replaced_at timestamptz,
    primary key (endpoint_id, revision)
);

create index transformations_secret on transformations (secret_id) where secret_id is not null;
