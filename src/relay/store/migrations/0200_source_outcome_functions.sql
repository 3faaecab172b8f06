-- The functions that read the new columns are installed with this migration. See db/migrate/cached_plans.py.
select;
