"""Broker mode: one dispatcher publishes the ids of due deliveries to Redis, and all dispatchers read and claim them.

Publishing a delivery's id is called announcing the delivery.
"""
