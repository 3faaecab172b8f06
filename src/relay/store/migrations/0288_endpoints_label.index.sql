create index concurrently endpoints_label on endpoints
    using gin ((array[left(description, 200), left(substring(url from '^(?:[^/?]*://)?([^/?]*)'), 200)]))
    with (fastupdate = off);
