"""The core's routes under `/v1`. `relay.app.wiring.routers` lists them."""
