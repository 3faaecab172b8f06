"""Metrics, logs and traces, all derived from the telemetry events in `relay.domain.telemetry`."""
