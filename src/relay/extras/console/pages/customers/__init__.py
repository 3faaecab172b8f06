"""Lists that span all of an organization's customers."""
