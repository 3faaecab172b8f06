"""The layout of the timeline on an event's page. `templates/timeline.html` draws it."""
