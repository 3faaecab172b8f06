"""Broker mode: announce due deliveries and claim the announced ones."""
