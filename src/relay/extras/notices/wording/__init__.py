"""Write the text of notices. It has no payload, response or secret, and nothing that a sender chose."""
