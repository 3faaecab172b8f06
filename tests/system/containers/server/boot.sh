#!/bin/sh -e
# Start systemd as a container's first process, on the version 2 cgroups that Debian 13 requires.
test $$ = 1
umount --recursive /sys/fs/cgroup
mount -t cgroup2 cgroup /sys/fs/cgroup
# Stop unless this cgroup is the container's own. A process of another PID namespace is listed as 0.
if grep -qx 0 /sys/fs/cgroup/cgroup.procs; then
  echo "The container shares its cgroup with the machine." >&2
  exit 1
fi
mount --make-rshared /
exec /sbin/init
