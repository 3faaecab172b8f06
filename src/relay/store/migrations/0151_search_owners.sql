-- Record which tenants used each word. See search/entries.py. Dispatchers rebuild the blocks, and a search reads the
-- events of a block without `organizations` directly.

select lock_alone(array['search_blocks'::regclass]);

truncate search_blocks;
alter table search_blocks add column organizations bytea, add column tenants bytea;
