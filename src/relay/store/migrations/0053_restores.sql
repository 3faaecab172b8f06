-- A restore runs this file before it migrates an older backup, so that its record commits together with the data.
-- Every statement must therefore be repeatable.

-- One row per restore. In partition p, the positions from heads[p + 1] up to resumed_at (exclusive) were skipped.
create table if not exists restores (
    resumed_at bigint primary key,
    heads bigint[] not null check (cardinality(heads) = 16),
    since timestamptz not null,
    restored_at timestamptz not null
);

-- The settings of the gateway and of the dispatcher that started last, for `relay doctor`. Secrets are masked.
create table if not exists service_settings (
    kind text primary key,
    settings jsonb not null
);
