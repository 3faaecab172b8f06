"""The parts of `relay forward`: one loop, and a reader and a dead-letter writer for each broker."""
