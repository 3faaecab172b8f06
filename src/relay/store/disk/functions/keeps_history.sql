-- Return false while history would use up the reserve of the embedded database's volume. `Database` sets the setting.
--
-- Each delivery has space for one attempt and its operational events. Any other row that Relay adds by itself for a
-- delivery must check this, and set `deliveries.has_omitted_history` instead.
create or replace function keeps_history() returns boolean language sql stable as $$
    select current_setting('relay.omit_history', true) is distinct from 'on'
$$;
