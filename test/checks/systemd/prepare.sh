#!/bin/sh
# Puts all that inside.sh needs into the root of a machine: prepare.sh ROOT
set -eu

ROOT=$1
HERE=$(cd "$(dirname "$0")" && pwd)
REPOSITORY=$(cd "$HERE/../../.." && pwd)

# A clone of this repository that is built, as far as it is installed: what the package carries, and the files beside it.
make_clone() {
  dpkg-deb -x "$1" "$2.tree"
  mkdir -p "$(dirname "$2")"
  mv "$2.tree/usr/lib/kvd" "$2"
  mv "$2.tree/usr/libexec/kvd/node" "$2/node"
  find "$2.tree" -name libatomic.so.1 -exec mv {} "$2" ';'
  rm -rf "$2.tree"
  cp -a "$REPOSITORY/systemd" "$REPOSITORY/conf" "$REPOSITORY/docs" "$2"
  cp -a "$REPOSITORY/build/man" "$2/build/man"
}

# The same package as a later version, to be upgraded to.
make_upgrade() {
  dpkg-deb -R "$1" "$2.tree"
  sed -i 's/^Version: .*/&.1/' "$2.tree/DEBIAN/control"
  dpkg-deb --root-owner-group -Znone -b "$2.tree" "$2" > /dev/null
  rm -rf "$2.tree"
}

# This machine's etcd, and a certificate for it, for the move.
add_etcd() {
  for program in etcd etcdctl etcdutl; do
    if path=$(command -v $program); then cp "$path" "$ROOT/usr/bin/"; fi
  done
  mkdir "$ROOT/etc/etcd"
  (
    cd "$ROOT/etc/etcd"
    issue() { openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes "$@" 2> /dev/null; }
    issue -subj /CN=authority -keyout authority.key -out authority.crt
    issue -subj /CN=host -keyout host.key -out host.crt -CA authority.crt -CAkey authority.key \
      -addext basicConstraints=CA:FALSE -addext subjectAltName=IP:127.0.0.1
  )
}

package=$(cd "$REPOSITORY" && node scripts/deb/make.mjs --compression none)
mkdir "$ROOT/kvd-test"
cp "$HERE/inside.sh" "$HERE/steady-client.mjs" "$HERE/etcd-put.mjs" "$ROOT/kvd-test/"
cp "$REPOSITORY/$package" "$ROOT/kvd-test/kvd.deb"
cp "$REPOSITORY/docs/guides/local-cluster.md" "$REPOSITORY/docs/guides/etcd-api.md" "$REPOSITORY/systemd/README.md" "$ROOT/kvd-test/"
make_upgrade "$ROOT/kvd-test/kvd.deb" "$ROOT/kvd-test/kvd-upgrade.deb"
make_clone "$ROOT/kvd-test/kvd.deb" "$ROOT/opt/kvd"
if command -v etcd > /dev/null && command -v etcdctl > /dev/null && command -v openssl > /dev/null; then add_etcd; fi
(cd "$REPOSITORY" && mv "$(node scripts/deb/make.mjs --compression none --node system)" "$ROOT/kvd-test/kvd-system-node.deb")
