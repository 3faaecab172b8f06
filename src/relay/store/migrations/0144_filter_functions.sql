-- The next indexes use these functions.
-- functions: is_claimed_late, source_key
select;
