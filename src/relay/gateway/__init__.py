"""Everything that a gateway serves. This module imports nothing, so that the APIs and pages can load lazily."""
