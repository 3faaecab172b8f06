"""Send notices by email and to endpoints, and manage their recipients. `relay.domain.notices` finds the problems."""
