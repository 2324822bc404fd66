#!/bin/sh
# Prints the path of a minimal Debian system with systemd. The first call makes it, as root, in a minute or two.
#
#   base.sh bookworm           Debian 12, without Node
#   base.sh bookworm-rclone    Debian 12, with what an off-site backup needs
#   base.sh bookworm-ssh       Debian 12, with what Ansible needs to manage it
#   base.sh trixie             Debian 13, without Node
#   base.sh trixie-containerd  Debian 13, with what a node of Kubernetes needs
#
#   KVD_SYSTEMD_ROOTS  where the roots are kept; by default ~/.cache/kvd-systemd
set -eu

SUITE=$1
ROOTS=${KVD_SYSTEMD_ROOTS:-${HOME}/.cache/kvd-systemd}
BASE=$ROOTS/$SUITE

complain() {
  echo "$0: $*" >&2
  exit 2
}

case $SUITE in
  bookworm | trixie) packages=systemd,systemd-sysv,dbus,procps ;;
  bookworm-rclone) packages=systemd,systemd-sysv,dbus,procps,age,rclone ;;
  bookworm-ssh) packages=systemd,systemd-sysv,dbus,procps,openssh-server,python3,python3-apt,sudo,xz-utils ;;
  trixie-containerd)
    packages=systemd,systemd-sysv,dbus,procps,curl,openssl,iproute2,iptables,nftables
    packages=$packages,containerd,runc,containernetworking-plugins,busybox-static ;;
  *) complain "there are bookworm, bookworm-rclone, bookworm-ssh, trixie and trixie-containerd, not '$SUITE'" ;;
esac
if [ ! -d "$BASE" ]; then
  command -v debootstrap > /dev/null || complain "debootstrap is missing: apt-get install debootstrap"
  mkdir -p "$ROOTS"
  echo "making $BASE" >&2
  rm -rf "$BASE.part"
  debootstrap --variant=minbase --include="$packages,libatomic1" "${SUITE%-*}" "$BASE.part" > "$BASE.log" 2>&1 ||
    complain "debootstrap failed: see $BASE.log"
  # A minimal system lacks libatomic. Its package stays at hand, because that of kvd 0.13.0 depends on it.
  dpkg --root="$BASE.part" --purge libatomic1 > /dev/null
  mv "$BASE.part"/var/cache/apt/archives/libatomic1_*.deb "$BASE.part/srv/libatomic1.deb"
  rm -f "$BASE.log" "$BASE.part"/var/cache/apt/archives/*.deb
  mv "$BASE.part" "$BASE"
fi
echo "$BASE"
