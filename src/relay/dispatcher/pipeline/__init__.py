"""The delivery pipeline: claim, admit, send and record."""
