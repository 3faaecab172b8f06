"""The code that the chat transports share."""
