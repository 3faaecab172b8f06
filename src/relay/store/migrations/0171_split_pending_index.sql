-- Running processes switch to the new indexes before the next migration drops deliveries_to_pending.
-- functions: deliveries_to
select;
