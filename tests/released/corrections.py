"""Released behavior that was wrong and has been corrected on purpose. Each correction is in the changelog."""

import re


def corrected_chat_path(path):
    """Add the API version to a Discord path. Without one, Discord returns `Retry-After` in milliseconds."""
    return re.sub(r"(?<!/v10)/webhooks/", "/v10/webhooks/", path)


def corrected_snapshot(snapshot):
    deliveries = snapshot["deliveries"]
    return snapshot | {"deliveries": deliveries | {"discord path": corrected_chat_path(deliveries["discord path"])}}
