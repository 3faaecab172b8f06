"""Try a change of configuration on recent events. Nothing is sent or stored."""
