"""The commands of `relay admin`."""
