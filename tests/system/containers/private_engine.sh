#!/bin/sh -e
# Run Docker until standard input ends: private_engine.sh TOOLS DIRECTORY CGROUP
# engine.py starts this as the first process of new namespaces, so the machine sees none of these mounts.
tools=$1 directory=$2 cgroup=$3
test $$ = 1

export PATH="$tools/usr/sbin:$tools/usr/bin:$tools/bin:/usr/sbin:/usr/bin:/sbin:/bin"
libraries=$(echo "$tools"/usr/lib/*-linux-gnu)
export LD_LIBRARY_PATH="$libraries" XTABLES_LIBDIR="$libraries/xtables"
ip link set lo up

mount -t tmpfs run /run
mount -t tmpfs opt /opt # containerd writes here.
mount -t sysfs sys /sys
mount -t tmpfs cgroups /sys/fs/cgroup
# Mount only the hierarchies that the machine has, so that the kernel creates no new one.
for controllers in $(cut -d : -f 2 /proc/self/cgroup); do
  mkdir "/sys/fs/cgroup/${controllers#name=}"
  mount -t cgroup -o "$controllers" cgroup "/sys/fs/cgroup/${controllers#name=}"
done
# With this mount, each container also gets its own version 2 cgroup, which systemd needs.
if grep -q '^0::' /proc/self/cgroup; then
  mkdir /sys/fs/cgroup/unified
  mount -t cgroup2 cgroup /sys/fs/cgroup/unified
fi

echo '{}' > /run/daemon.json
dockerd --config-file /run/daemon.json --host "$DOCKER_HOST" --data-root "$directory/state" \
  --cgroup-parent "/$cgroup" --dns 172.17.0.1 &
cat > /dev/null
kill $! || echo "Docker has already exited."
wait
# Namespaces end with their processes, but cgroups do not.
find /sys/fs/cgroup -depth -type d -path "/sys/fs/cgroup/*/$cgroup*" -delete
