# Per-node settings, shown for the first of three nodes. Install as /etc/patroni/20-node.yml. The name is used as the
# standby's application_name and slot name, so use only letters, digits and underscores.
name: node1

restapi:
  listen: 10.0.0.1:8008
  connect_address: 10.0.0.1:8008

etcd3:
  hosts:
    - 10.0.0.1:2379
    - 10.0.0.2:2379
    - 10.0.0.3:2379

postgresql:
  listen: 10.0.0.1:5432
  connect_address: 10.0.0.1:5432
  data_dir: /var/lib/postgresql/relay
  bin_dir: /usr/lib/postgresql/15/bin # Debian 13 has version 17.

watchdog:
  # A kernel watchdog (modprobe softdog) reboots the machine if Patroni hangs.
  mode: automatic
