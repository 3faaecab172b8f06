"""The delivery queue: claims, outcomes, acknowledgments and wake-ups."""
