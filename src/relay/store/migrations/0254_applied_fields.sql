-- Remember the fields that `relay apply` has set on a source, and in a tenant's settings.

select lock_alone(array['sources'::regclass, 'tenants'::regclass]);

alter table sources add column applied_fields text[] not null default '{}';
alter table tenants add column applied_fields text[] not null default '{}';
