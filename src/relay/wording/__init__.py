"""Text that the CLI, the console and notices share, such as the explanation of an event's delivery history.

These functions are pure. Those that describe an API response take its JSON, with the types in `relay.api_responses`.
The server's pages convert their models with `relay.extras.ui.rendering.as_json`.
"""
