select lock_alone(array['endpoint_state'::regclass]);

-- The number of consecutive probes that were chosen out of turn: see functions/choose_probe.sql.
alter type probe_search add attribute shortcuts integer;
