"""Search events, and maintain the word index that speeds this up."""
