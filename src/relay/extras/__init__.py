"""Features that are built on the core, one in each directory. Only `app`, `admin` and `cli` import them."""
