# The operator's commands of 0.7.0 and 0.8.0. Left out: those that need root, systemd, a terminal or another host.

# OPERATIONS.md
- kvadm cluster new n1=10.0.0.1 n2=10.0.0.2 n3=10.0.0.3 --out prod
- action: installInitialMembers
- kvadm context add prod -E 10.0.0.1,10.0.0.2,10.0.0.3 --key-file prod/admin.key
- kvadm context use prod
- action: ready
- settles: kvadm status
- kvcli put greeting hello && kvcli get greeting
- kvd key new n1.private
- run: kvadm is-leader n2 -q
  exits: [0, 1]
- settles: kvadm health
- settles: kvadm is-healthy n2 -q
- kvadm inspect /var/lib/kvd/main
- kvadm log ls
- kvadm failover --to n2
- kvadm leader
- until kvadm is-ready n2 -q; do sleep 1; done
- kvadm failover
- kvadm snapshot save before.snap
- kvadm upgrade status
- kvadm upgrade finish
- kvadm member ls
- kvadm member add n4 10.0.0.4
- action: installFourth
- kvadm member promote n4
- kvadm member remove n4
- kvadm cert new-authority --ca fresh
- kvadm cert renew --ca fresh --force
- kvadm key rotate admin --ca fresh --out fresh/admin.key --cert fresh/admin.pem
- kvadm cluster rotate-key --key-file fresh/admin.key
- setup: cp fresh/* prod/
- kvadm key create --id web --role read-only --prefix app/
- kvadm key update web --prefix app/ --prefix shop/ --write log/
- kvadm key create --id nightly --role backup
- kvadm key rotate web --grace 1h
- kvadm key revoke web
- kvcli ls
- kvadm key ls --data-dir /var/lib/kvd/main -E 10.0.0.1
- kvadm key rotate admin --data-dir /var/lib/kvd/main -E 10.0.0.1 --out admin.key
- setup: cp admin.key prod/admin.key
- action: ready
- kvadm key create --id deploy --out deploy.key --cert deploy.pem
- action: secure
- file: .curlrc
  text: |
    fail
- exports: export CURL_HOME=$PWD
- |-
    curl --cacert prod/ca.crt -H "Authorization: Bearer $(cat deploy.key)" 'https://10.0.0.1:7480/kv/get?key=greeting'
- curl --cacert prod/ca.crt --cert deploy.pem 'https://10.0.0.1:7480/kv/get?key=greeting'
- kvadm cert ls
- kvadm cert renew --host kvd.internal
- kvadm cert issue deploy --out second.pem
- kvadm cert renew-authority
- kvadm compact --history now
- kvadm compact --history 10m
- kvcli du
- kvadm config set leaders n1,n2
- kvadm config set speed-moves off
- kvadm config set lease 250ms

# RECOVERY.md
- action: backUpAndStop
- kvadm backup restore /srv/kvd --out kvd.snap
- kvadm cluster new n1=10.0.0.1 n2=10.0.0.2 n3=10.0.0.3 --replaces prod --out restored
- mv /var/lib/kvd/main/* "$(mktemp -d /var/lib/kvd/old.XXXX)"
- mv /var/lib/kvd/main /var/lib/kvd/old
- kvadm snapshot restore kvd.snap --node-file restored/n1.node --data-dir /var/lib/kvd/main
- action: restoreOthers
- action: ready
- kvcli get greeting
- kvadm snapshot save now.snap
- kvadm snapshot save --context prod -E 10.0.0.2 n2.snap
- kvadm snapshot save - --max-age 1h | gzip > now.snap.gz
- kvadm snapshot inspect now.snap
- kvadm snapshot verify now.snap
- kvadm snapshot restore now.snap --single --listen 127.0.0.1:7410 --data-dir /tmp/look
- starts: kvd start --data-dir /tmp/look --security plain --http-listen off
  node: look
- kvcli -E 127.0.0.1:7410 get greeting

# TROUBLESHOOTING.md
- run: kvadm doctor
  exits: [0, 7]
- kvadm net
- kvadm bundle
- kvadm trace capture incident.capture
- kvlab view incident.capture --html incident.html
- kvadm check history --last 5m
- run: kvadm failover --force --to n2
  exits: [0, 1]
- kvcli export
- run: kvadm refetch n2
  exits: [2]
- kvadm config show
- settles: kvadm status -o json
- kvadm compact --keep 1000
- action: stopAll
- kvadm recover /var/lib/kvd/main --dry-run
- kvadm recover /var/lib/kvd/main --out left.snap --unsafe
- kvadm snapshot verify left.snap
