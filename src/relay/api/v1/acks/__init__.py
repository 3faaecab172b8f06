"""The route that receivers call to acknowledge deliveries."""
