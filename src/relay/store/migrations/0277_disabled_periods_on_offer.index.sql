create index concurrently disabled_periods_on_offer on disabled_periods (enabled_at)
    where turned_off_at is not null and not is_recovered and (dismissed_until >= enabled_at) is not true;
