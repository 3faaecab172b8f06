"""The live tail page, which shows events as they arrive."""
