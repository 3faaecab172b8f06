-- Return why an endpoint with this `state_reason` was disabled: `manual`, `failing` or `gone`.
--
-- The reason is all that every release writes. Any reason but these describes a response, such as 410.
create or replace function disabling_cause(p_reason text) returns text language sql immutable as $$
    select case when p_reason in ('a user requested it', 'it was created in this state',
                                  'it was deleted or disabled in Svix') then 'manual'
                when starts_with(p_reason, 'every attempt failed for ') then 'failing'
                else 'gone' end
$$;
