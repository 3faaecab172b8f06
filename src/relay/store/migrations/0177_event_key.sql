-- The next index uses this function.
-- functions: event_key
select;
