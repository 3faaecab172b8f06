-- Let the dead-letter inflow signal count `source_changed` under its own name. Deliveries do not store this value.
alter type dead_reason add value if not exists 'source_changed';
