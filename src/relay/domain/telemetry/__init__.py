"""The telemetry events from which logs, metrics and traces derive."""
