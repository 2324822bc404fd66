#!/bin/sh
# What programs that speak HTTP do with the three nodes of the compose file: requests.sh CERTIFICATE KEY-FILE
set -eu

CERTIFICATE=$1
TOKEN=$(cat "$2")
N1=https://localhost:7481
N2=https://localhost:7482
N3=https://localhost:7483

http() { curl --silent --show-error --max-time 30 --cacert "$CERTIFICATE" -H "Authorization: Bearer $TOKEN" "$@"; }
# gives PATTERN CURL-ARGUMENTS...: the answer has the pattern in it.
gives() {
  pattern=$1
  shift
  answer=$(http "$@")
  case $answer in
    *$pattern*) echo "ok - $*" ;;
    *) echo "not ok - $*: $answer has no $pattern" >&2; exit 1 ;;
  esac
}

gives '"ok":true' -X POST "$N1/kv/set?key=colour&value=green"
gives '"value":"green"' "$N2/kv/get?key=colour"
gives '"count":2' "$N3/kv/set-multi" -d '{"a":"1","b":"2"}'
gives '"new":"1"' "$N1/kv/rmw" -d '{"key":"visits","op":"incr"}'
gives '"new":"2"' "$N2/kv/rmw" -d '{"key":"visits","op":"incr"}'
gives '"new":"blue"' "$N3/kv/rmw" -d '{"key":"colour","expected":"green","new":"blue"}'
gives '"value":"blue"' "$N1/kv/get?key=colour"
gives '"colour"' "$N2/kv/keys?consistency=linearizable"
gives '"code":"not_found"' "$N3/kv/get?key=nothing"
TOKEN=wrong gives '"status":401' "$N1/kv/keys"
