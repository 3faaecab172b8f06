-- The next indexes use these functions.
-- functions: is_claimed_late, may_have_failed, source_key
select;
