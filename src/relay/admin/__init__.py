"""Administrative tasks that work directly on the database: doctor, verify, re-encryption and the first key."""
