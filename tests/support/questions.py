"""Answer the question with which a form of the console or the portal comes back."""

import re


def answer_to(page, excluded="send"):
    """Return the fields that answer the page's question, or none if it has no question."""
    asked = re.search(r'name="asked" value="([^"]*)"', page.markup)
    return {"asked": asked[1], "excluded": excluded} if asked else {}
