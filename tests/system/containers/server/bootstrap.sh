#!/bin/sh -e
# Turn Debian's unpacked essential packages into a new server, inside a container: bootstrap.sh RELEASE
test $$ = 1
export DEBIAN_FRONTEND=noninteractive

echo force-unsafe-io > /etc/dpkg/dpkg.cfg.d/unsafe-io
dpkg --install --force-depends /bootstrap/base-passwd_*.deb /bootstrap/mawk_*.deb
dpkg --install --force-depends /bootstrap/*.deb
rm -r /bootstrap

echo "deb [trusted=yes] file:/mirror/$1/packages ./" > /etc/apt/sources.list
printf '[global]\nno-index = true\nfind-links = /mirror/wheels\n' > /etc/pip.conf
apt-get update
apt-get install --yes --no-install-recommends ca-certificates dbus git iproute2 procps systemd-sysv tzdata
# This is the result of "Install Python" in docs/tutorials/set-up-a-server.md.
cp -a /mirror/python /opt/python
ln -sf /etc/ssl/certs/ca-certificates.crt /opt/python/ssl/cert.pem
ln -s /opt/python/bin/python3.15 /usr/local/bin/
git config --global user.name Test
git config --global user.email test@example.com

# The kernel, its devices and its clock belong to the machine that runs the tests.
systemctl mask systemd-sysctl systemd-modules-load systemd-udevd systemd-timesyncd systemd-random-seed systemd-pstore \
  systemd-binfmt proc-sys-fs-binfmt_misc.automount proc-sys-fs-binfmt_misc.mount systemd-remount-fs fstrim.timer \
  dev-hugepages.mount sys-fs-fuse-connections.mount sys-kernel-config.mount sys-kernel-debug.mount \
  sys-kernel-tracing.mount systemd-journald-audit.socket getty.target
# These would run at a random point of a test.
systemctl mask apt-daily.timer apt-daily-upgrade.timer
