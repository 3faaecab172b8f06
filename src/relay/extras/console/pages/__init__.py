"""The console's pages, with one package per page."""
