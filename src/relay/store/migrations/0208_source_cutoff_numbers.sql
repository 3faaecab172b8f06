select lock_alone(array['sources'::regclass]);

-- The tenant's next journal number at `removed_at` and at `taken_over_at`. See source_cutoff.
alter table sources add column removed_number bigint, add column taken_over_number bigint;
