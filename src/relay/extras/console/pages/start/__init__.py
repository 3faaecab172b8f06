"""The guided setups, which lead to an application's or a vendor's first delivery."""
