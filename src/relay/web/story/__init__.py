"""The story of an event: why it has not arrived, its way through the boundaries, and what each consumer's lane holds.

Owns what is told, for the terminal and for the console, which each draw it in their own way. Pure: made of the JSON of
the API and the moment of the look. Invariant: nothing is told that was not recorded.
"""
