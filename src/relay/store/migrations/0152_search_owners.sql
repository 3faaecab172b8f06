-- Record which tenants used each word. See search/entries.py. A block without `organizations` counts as not built.

select lock_alone(array['search_blocks'::regclass]);

alter table search_blocks add column organizations bytea, add column tenants bytea;
