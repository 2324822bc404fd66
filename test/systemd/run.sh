#!/bin/sh
# Boots a real systemd in a Debian root, installs the package there and does what an operator does: start, restart,
# kill, upgrade, remove, purge, move from etcd. As root, by `npm run check -- systemd`; seven minutes on two busy cores, a minute more when the root is made.
#
#   KVD_SYSTEMD_ROOTS  where the Debian roots are kept between runs; by default ~/.cache/kvd-systemd
#   KVD_SYSTEMD_SUITE  trixie (the default, which also has Debian's Node) or bookworm (systemd 252)
set -eu

SUITE=${KVD_SYSTEMD_SUITE:-trixie}
# For all that happens inside, on a slow machine.
SECONDS_MAX=1200
HERE=$(cd "$(dirname "$0")" && pwd)
REPOSITORY=$(cd "$HERE/../.." && pwd)

complain() {
  echo "systemd test: $*" >&2
  exit 2
}

# A clone of this repository that is built, as far as it is installed: what the package carries, and the files beside it.
make_clone() {
  dpkg-deb -x "$1" "$2.tree"
  mkdir -p "$(dirname "$2")"
  mv "$2.tree/usr/lib/kvd" "$2"
  mv "$2.tree/usr/libexec/kvd/node" "$2/node"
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
  echo "127.0.0.1 localhost" >> "$ROOT/etc/hosts"
  mkdir "$ROOT/etc/etcd"
  (
    cd "$ROOT/etc/etcd"
    issue() { openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes "$@" 2> /dev/null; }
    issue -subj /CN=authority -keyout authority.key -out authority.crt
    issue -subj /CN=host -keyout host.key -out host.crt -CA authority.crt -CAkey authority.key \
      -addext basicConstraints=CA:FALSE -addext subjectAltName=IP:127.0.0.1
  )
}

[ "$(id -u)" = 0 ] || complain "root is needed to boot a system"
for program in systemd-nspawn dpkg-deb; do
  command -v "$program" > /dev/null || complain "$program is missing: apt-get install systemd-container"
done
started=$(date +%s)
BASE=$("$HERE/base.sh" "$SUITE")
package=$(cd "$REPOSITORY" && node scripts/deb/make.mjs --compression none)

ROOT=$(mktemp -d "$(dirname "$BASE")/run.XXXXXX")
nspawn=
clean_up() {
  if [ -n "$nspawn" ]; then kill "$nspawn" 2> /dev/null || true; wait "$nspawn" 2> /dev/null || true; fi
  rm -rf "$ROOT"
}
trap clean_up EXIT
trap 'exit 130' INT TERM

cp -a --reflink=auto "$BASE/." "$ROOT"
mkdir "$ROOT/kvd-test"
cp "$HERE/inside.sh" "$HERE/steady-client.mjs" "$HERE/door-put.mjs" "$ROOT/kvd-test/"
cp "$REPOSITORY/$package" "$ROOT/kvd-test/kvd.deb"
cp "$REPOSITORY/docs/OPERATIONS.md" "$REPOSITORY/docs/ETCD.md" "$REPOSITORY/systemd/README.md" "$ROOT/kvd-test/"
make_upgrade "$ROOT/kvd-test/kvd.deb" "$ROOT/kvd-test/kvd-upgrade.deb"
make_clone "$ROOT/kvd-test/kvd.deb" "$ROOT/opt/kvd"
if command -v etcd > /dev/null && command -v etcdctl > /dev/null && command -v openssl > /dev/null; then add_etcd; fi
(cd "$REPOSITORY" && mv "$(node scripts/deb/make.mjs --compression none --node system)" "$ROOT/kvd-test/kvd-system-node.deb")
cat > "$ROOT/etc/systemd/system/kvd-test.service" << 'UNIT'
[Unit]
After=multi-user.target
[Service]
Type=oneshot
ExecStart=/bin/bash /kvd-test/inside.sh
StandardOutput=append:/kvd-test/output
StandardError=append:/kvd-test/output
ExecStopPost=/bin/sh -c 'echo $EXIT_STATUS > /kvd-test/status; systemctl --no-block poweroff'
TimeoutStartSec=infinity
[Install]
WantedBy=default.target
UNIT
mkdir -p "$ROOT/etc/systemd/system/multi-user.target.wants"
ln -s ../kvd-test.service "$ROOT/etc/systemd/system/multi-user.target.wants/kvd-test.service"
sed -i '/^After=multi-user.target/d' "$ROOT/etc/systemd/system/kvd-test.service"

: > "$ROOT/kvd-test/output"
systemd-nspawn --quiet --register=no --keep-unit --boot --private-network --console=pipe -D "$ROOT" \
  > "$ROOT/kvd-test/console" 2>&1 < /dev/null &
nspawn=$!
tail -f --pid="$nspawn" "$ROOT/kvd-test/output" &
seconds=0
while kill -0 "$nspawn" 2> /dev/null; do
  sleep 1
  seconds=$((seconds + 1))
  if [ "$seconds" -gt "$SECONDS_MAX" ]; then
    echo "systemd test: not done after $SECONDS_MAX s" >&2
    break
  fi
done
status=$(cat "$ROOT/kvd-test/status" 2> /dev/null || echo none)
if [ "$status" != 0 ]; then
  echo "systemd test: failed (status $status); the end of the console:" >&2
  tail -20 "$ROOT/kvd-test/console" >&2
  exit 1
fi
echo "systemd test: passed on $SUITE in $(($(date +%s) - started)) s"
