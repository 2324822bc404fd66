#!/bin/sh
# What run.sh has done in a network of its own: story.sh COMPOSE-FILE WORK-DIRECTORY. The first thing that is not as it
# should be ends it with status 1.
set -eu

FILE=$1
WORK=$2
PROJECT=kvd-test
HERE=$(cd "$(dirname "$0")" && pwd)
export KVD_IMAGE=localhost/kvd-test/kvd

step() { echo "== $*"; }
compose() { podman-compose -p "$PROJECT" -f "$FILE" "$@" >> "$WORK/compose.log" 2>&1; }
node() { name=$1; shift; podman exec "${PROJECT}_${name}_1" "$@"; }
fail() {
  echo "not as it should be: $*" >&2
  tail -n 20 "$WORK/compose.log" >&2
  for name in n1 n2 n3; do podman logs --tail 10 "${PROJECT}_${name}_1" >&2 || true; done
  exit 1
}
# within SECONDS COMMAND...: the command succeeds within so many seconds.
within() {
  left=$1
  shift
  until "$@" > /dev/null 2>&1; do
    left=$((left - 1))
    [ "$left" -gt 0 ] || fail "$*"
    sleep 1
  done
}
is_healthy() { podman healthcheck run "${PROJECT}_$1_1"; }
all_are_healthy() { for name in n1 n2 n3; do within 120 is_healthy "$name"; done; }
holds() { [ "$(node "$1" kvcli get -o raw "$2")" = "$3" ] || fail "$2 at $1"; }

clean_up() {
  compose down -v || true
  podman ps --all --quiet --filter "label=io.podman.compose.project=$PROJECT" | xargs -r podman rm --force > /dev/null
}
trap clean_up EXIT
trap 'exit 130' INT TERM
ip link set lo up

step "up from nothing"
compose up -d --no-build || fail "up"
all_are_healthy
[ "$(node n1 id -u)" = 7400 ] || fail "the node is root"
! node n1 touch /usr/lib/kvd/x 2> /dev/null || fail "its root can be written"

step "requests by HTTP"
node n1 cat /run/secrets/kvd/cluster/ca.crt > "$WORK/ca.crt"
node n1 cat /run/secrets/kvd/cluster/admin.key > "$WORK/admin.key"
sh "$HERE/requests.sh" "$WORK/ca.crt" "$WORK/admin.key" || fail "requests"

step "a node is killed, and comes back"
leader=$(node n1 kvadm leader -o value)
podman kill --signal KILL "${PROJECT}_${leader}_1" > /dev/null
for other in n1 n2 n3; do [ "$other" = "$leader" ] || survivor=$other; done
within 30 node "$survivor" kvcli put after "the leader was killed"
podman start "${PROJECT}_${leader}_1" > /dev/null
within 120 is_healthy "$leader"
holds "$leader" after "the leader was killed"

step "an upgrade, one node at a time"
export KVD_IMAGE=localhost/kvd-test/kvd-upgrade
for name in n1 n2 n3; do
  podman stop --time 15 "${PROJECT}_${name}_1" > /dev/null
  podman rm "${PROJECT}_${name}_1" > /dev/null
  compose up -d --no-build "$name" || true
  within 120 is_healthy "$name"
  node "$name" kvd --version | grep -q next || fail "$name has the old version"
  holds "$name" after "the leader was killed"
done

step "down, and up again"
compose down || fail "down"
compose up -d --no-build || fail "up again"
all_are_healthy
for name in n1 n2 n3; do holds "$name" after "the leader was killed"; done
