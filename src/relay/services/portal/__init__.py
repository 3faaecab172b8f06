"""Portal sessions and the settings of an organization's portal."""
