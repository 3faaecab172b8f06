"""The layout of the timeline on a receipt page. `templates/timeline.html` draws it."""
