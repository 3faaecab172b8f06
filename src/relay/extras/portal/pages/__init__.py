"""The portal's pages. Each directory holds the routes and templates of one subject."""
