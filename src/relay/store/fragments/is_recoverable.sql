-- Whether a recovery covers the endpoint `e`. It leaves alone one that is paused, turned off or disabled by a user.
(e.status = 'active' or e.status_cause in ('failing', 'gone')) is true as is_recoverable,
