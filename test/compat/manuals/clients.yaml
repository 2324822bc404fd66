# Shell examples of 0.7.0 and 0.8.0. Left out: benchmarks, dev chaos, etcdctl, Kubernetes, lost shard groups, and examples
# that need a certain time, revision or fencing token.

# README.md
- exports: source <(bin/kvadm dev up)
- bin/kvcli put app/colour green --if-absent
- bin/kvcli incr visits
- bin/kvcli txn 'if absent(a) then put a 1; put b 2 else get a'
- bin/kvcli del --prefix app/ --yes
- bin/kvcli put app/session on --ttl 30s
- bin/kvcli lock backup -- sh -c 'echo $KVD_FENCE'
- run: bin/kvcli watch --prefix app/
  until: kvcli incr app/ticks -q && grep -q ticks seen
  exits: [143]
- curl "$KVD_URL/kv/keys?prefix=app/"
- kvcli set greeting hello
- kvcli get greeting
- bin/kvlab chi examples/blackout.chi

# KVCLI.md
- kvcli put app/colour green
- kvcli get app/colour
- file: stub
  text: |
    #!/bin/sh
    echo "$0" >>called
- setup: mkdir -p stubs "$(dirname /etc/app.cfg )"; for name in reload worker healthy report stubs/systemctl; do cp stub $name; done
- file: check.kv
  text: |
    put app/cfg on              # a comment
    get app/cfg
    expect on                   # checks the exact output of the previous command
    3 incr app/visits           # runs the command three times
    assert value=3 app/visits
    assert 'rev>3'              # tests the revision of the whole store
    wait app/cfg --until value=on --timeout 30s
    wait 300ms
    multi value(app/cfg)=on     # a transaction, line by line
    put app/cfg off
    else
    get app/cfg
    exec                        # runs the transaction; discard would drop it
- kvcli -f check.kv
- run: kvcli watch app/cfg --write app.cfg --debounce 200ms --exec ./reload
  until: grep -qs reload called
  exits: [143]
- run: kvcli watch app/cfg --write /etc/app.cfg --exec 'systemctl reload app'
  until: grep -qs systemctl called
  exits: [143]
- kvcli lock worker -- ./worker
- setup: export ADDRESS=web1:80
- run: |-
    while true; do
      ./healthy && kvcli put "services/web/$ADDRESS" "$ADDRESS" --ttl 15s -q
      sleep 5
    done
  until: kvcli get services/web/$ADDRESS -q
  exits: [143]
- kvcli get --prefix services/web/ -o value
- if kvcli put "cron/report/$(date -u +%F)" "$(uname -n)" --if-absent --ttl 48h -q; then ./report; else [ $? = 1 ]; fi
- if kvcli put "cron/report/$(date -u +%F)" "$(uname -n)" --if-absent --ttl 48h -q; then ./report; else [ $? = 1 ]; fi
- |-
    set -e
    dir=$(mktemp -d)
    trap 'kvadm dev down -d "$dir"; rm -r "$dir"' EXIT
    source <(kvadm dev up -n 1 -d "$dir")
    kvcli incr visits -q                  # the code under test
    kvcli assert value=1 visits
- kvcli export app/ > app.jsonl
- kvcli import < app.jsonl

# CLIENT.md
- file: seat.mjs
  text: |
    import assert from "node:assert/strict";
    import { test } from "node:test";
    import { openClient } from "kvd/client";
    import { startTestServer } from "kvd/testing";

    const { endpoints } = await startTestServer();

    test("a seat is sold once", async (t) => {
      const client = await openClient({ endpoints });
      t.after(() => client.close());
      await client.put("seat/17", "Ada", { ifAbsent: true });
      await assert.rejects(client.put("seat/17", "Bob", { ifAbsent: true }), { key: "seat/17" });
    });
- setup: node seat.mjs

# RECOVERY.md. Exit code 5 means that the history does not reach back that far.
- run: kvcli diff app/ --from 30m --summary
  exits: [5]
- run: kvcli diff app/ --from 30m
  exits: [5]
- kvcli history app/cfg
- run: kvcli watch --prefix app/ --at 30m
  exits: [5]
- run: kvcli restore app/cfg --at 30m --dry-run
  exits: [5]
- setup: mkdir -p /srv/kvd
- kvadm backup run --to /srv/kvd
- kvadm backup ls /srv/kvd
- kvadm backup verify /srv/kvd
- kvadm backup changes /srv/kvd --prefix app/ --since 2d

# HTTP.md. With this setting, curl exits with 22 if the status is 400 or above.
- file: .curlrc
  text: |
    fail
- exports: export U=$KVD_URL CURL_HOME=$PWD
- run: |-
    curl -N "$U/v1/watch?prefix=app/" -H 'Accept: text/event-stream'
  until: kvcli incr app/ticks -q && grep -q ticks seen
  exits: [143]
- curl "$U/v1/watch?key=app/colour&from=1"
- setup: kvcli del --prefix app/ --yes
- curl -X POST "$U/kv/set?key=colour&value=green"
- curl -X POST "$U/kv/set?key=none&value="
- curl "$U/kv/set?key=licence" --data-binary @LICENSE
- curl "$U/kv/set?key=sum" --data-urlencode 'value=a+b'
- curl "$U/kv/get?key=colour"
- curl "$U/kv/keys?prefix=app/"
- curl "$U/kv/set-multi" -d '{"a":"1","b":"2"}'
- curl "$U/kv/rmw" -d '{"key":"visits","op":"incr","arg":1}'
- curl "$U/kv/rmw" -d '{"key":"colour","expected":"green","new":"blue"}'
- curl -X POST "$U/kv/delete?key=colour"
- |-
    curl -X PUT "$U/v1/kv/app/colour" -d green -H 'If-None-Match: *'
- curl "$U/v1/kv/app/colour?raw"
- |-
    curl "$U/v1/kv?prefix=app/" -H 'Accept: application/x-ndjson' > app.jsonl
- curl -X DELETE "$U/v1/kv?prefix=app/&confirm=1"
- curl "$U/v1/batch" -d '{"operations":[{"op":"put","key":"a","value":"1"},{"op":"delete","key":"b"}]}'
- curl "$U/v1/txn" -d '{"compare":[{"key":"a","revision":42}],"then":[{"op":"put","key":"a","value":"2"}],"else":[{"op":"get","key":"a"}]}'
- |-
    ID=$(cat /proc/sys/kernel/random/uuid)
    curl -X POST "$U/kv/rmw?key=visits&op=incr" -H "Idempotency-Key: $ID"
- curl "$U/v1/leases" -d '{"id":7,"ttl":"15s"}'
- curl "$U/v1/locks/backup" -d '{"lease":7,"value":"host-7","wait":"30s"}'
- curl -X PUT "$U/v1/leases/7/keepalive"
- curl -X DELETE "$U/v1/locks/backup?lease=7"

# SHARDING.md
- kvadm shard create users/ --groups 4
- kvadm shard ls
- kvadm shard rebalance users/ --groups 6
- kvadm shard merge users/

# README.md. With n2 as the leader, the result does not depend on the speed of an election.
- setup: kvadm failover --to n2
- bin/kvadm dev kill n1; sleep 2; bin/kvadm status
- bin/kvadm dev down
