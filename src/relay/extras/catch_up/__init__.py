"""Have GitHub redeliver the events that did not reach Relay."""
