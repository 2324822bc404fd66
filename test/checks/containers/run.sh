#!/bin/sh
# Builds the image, and does with the compose file what its user does: up, requests by HTTP, a node killed, an upgrade one
# node at a time, down and up again. As root, by `npm run check -- containers`; ten minutes on two busy cores.
#
#   --save FILE           only builds the image, and writes it to this archive as localhost/kvd-test/kvd
#   KVD_CONTAINERS_NODE   an image of a Debian with Node and npm; by default one is made of test/framework/machines/base.sh
#   KVD_CONTAINERS_STORE  where images are kept between runs; by default ~/.cache/kvd-containers
set -eu

HERE=$(cd "$(dirname "$0")" && pwd)
REPOSITORY=$(cd "$HERE/../../.." && pwd)
NODE_IMAGE=${KVD_CONTAINERS_NODE:-localhost/kvd-test/node}
STORE=${KVD_CONTAINERS_STORE:-${HOME}/.cache/kvd-containers}

complain() {
  echo "container test: $*" >&2
  exit 2
}

case ${1:-} in
  "" | inside) ;;
  --save) [ $# = 2 ] || complain "--save needs a file name" ;;
  --help) exec sed -n '2,/^set /s/^# \?//p' "$0" ;;
  *) complain "unexpected argument $1: see --help" ;;
esac
[ "$(id -u)" = 0 ] || complain "root is needed for networks of its own"
for program in podman podman-compose runc curl; do
  command -v "$program" > /dev/null ||
    complain "$program is missing: apt-get install podman podman-compose runc netavark aardvark-dns iptables catatonit curl"
done

# All processes and mounts of this run go with its first process, and no other container of this machine is touched.
if [ "${1:-}" != inside ]; then
  exec unshare --mount --pid --fork --kill-child --mount-proc sh "$0" inside "${2:-}"
fi
resolvers=$(cat /etc/resolv.conf)
mount -t tmpfs tmpfs /run
[ -e /etc/resolv.conf ] || { mkdir -p "$(dirname "$(readlink -m /etc/resolv.conf)")" && echo "$resolvers" > /etc/resolv.conf; }

WORK=$(mktemp -d)
trap 'rm -rf "$WORK"' EXIT
trap 'exit 130' INT TERM

# Without limits of its own a container asks for more than a machine may give that is a container itself.
cat > "$WORK/containers.conf" << 'END'
[engine]
runtime = "runc"
[network]
network_backend = "netavark"
[containers]
default_ulimits = ["nofile=1024:1024", "nproc=1024:1024"]
END
cat > "$WORK/storage.conf" << END
[storage]
driver = "overlay"
graphroot = "$STORE"
runroot = "/run/containers/storage"
END
export CONTAINERS_CONF="$WORK/containers.conf" CONTAINERS_STORAGE_CONF="$WORK/storage.conf"

# Debian's root with this machine's Node and npm, and whom this machine trusts, for `npm ci`.
make_node_image() {
  base=$("$REPOSITORY/test/framework/machines/base.sh" trixie)
  root=$(mktemp -d "$base.XXXXXX")
  cp -al "$base/." "$root"
  # As in the official image.
  dpkg-deb --fsys-tarfile "$root/srv/libatomic1.deb" | tar -x -C "$root" --wildcards '*/libatomic.so.*'
  cp "${KVD_NODE:-$(node --print process.execPath)}" "$root/usr/bin/node"
  mkdir -p "$root/usr/lib/node_modules"
  cp -a "$(npm root --global)/npm" "$root/usr/lib/node_modules/npm"
  ln -sf ../lib/node_modules/npm/bin/npm-cli.js "$root/usr/bin/npm"
  ln -sf ../lib/node_modules/npm/bin/npx-cli.js "$root/usr/bin/npx"
  install -D -m 0644 /etc/ssl/certs/ca-certificates.crt "$root/etc/ssl/certs/machine.crt"
  tar -c --exclude='./proc/*' --exclude='./sys/*' --exclude='./dev/*' -C "$root" . |
    podman import --quiet --change 'ENV NODE_EXTRA_CA_CERTS=/etc/ssl/certs/machine.crt' - "$NODE_IMAGE"
  rm -rf "$root"
}

started=$(date +%s)
podman image exists "$NODE_IMAGE" || make_node_image
echo "building the image"
podman build --quiet --network host --build-arg "NODE_IMAGE=$NODE_IMAGE" -t localhost/kvd-test/kvd \
  -f "$REPOSITORY/conf/container/Dockerfile" "$REPOSITORY"
if [ -n "$2" ]; then
  podman save --quiet --output "$2" localhost/kvd-test/kvd
  exit
fi
# The same as a later version, to be upgraded to. The bundler inlines VERSION, so every copy of it must change.
podman build --quiet -t localhost/kvd-test/kvd-upgrade - << 'END'
FROM localhost/kvd-test/kvd
USER root
RUN own=$(kvd --version | grep -o '[0-9][0-9.]*' | head -n 1) \
  && sed -i "s/\"$own\"/\"$own-next\"/g" /usr/lib/kvd/build/programs/cli/*.js
USER 7400:7400
END
# Bridges, addresses and published ports are seen by nothing else on this machine.
unshare --net --mount sh "$HERE/story.sh" "$REPOSITORY/conf/container/compose.yaml" "$WORK"
echo "container test: passed in $(($(date +%s) - started)) s"
