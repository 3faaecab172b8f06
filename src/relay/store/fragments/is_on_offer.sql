-- Whether events passed in the period `p` that nobody has sent or dismissed. The index disabled_periods_on_offer holds these.
p.turned_off_at is not null and not p.is_recovered and (p.dismissed_until >= p.enabled_at) is not true
