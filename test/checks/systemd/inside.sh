#!/bin/bash
# What an operator does on the booted machine; ends with status 0 when all of it came out as it should.
set -u
cd /kvd-test || exit 2
export TERM=dumb SYSTEMD_PAGER=cat DEBIAN_FRONTEND=noninteractive
failures=0
checks=0

step() { echo "== $*"; }

# check WHAT COMMAND...: the command succeeds.
check() {
  local what=$1 output
  shift
  checks=$((checks + 1))
  if output=$("$@" 2>&1); then
    echo "ok - $what"
  else
    failures=$((failures + 1))
    echo "not ok - $what"
    sed 's/^/    /' <<< "$output"
  fi
}

# until_true SECONDS COMMAND...: the command succeeds within so many seconds.
until_true() {
  local left=$1
  shift
  until "$@" > /dev/null 2>&1; do
    left=$((left - 1))
    [ "$left" -gt 0 ] || { echo "not within its time: $*"; "$@"; return 1; }
    sleep 1
  done
}

not() { ! "$@"; }
equal() { [ "$1" = "$2" ] || { echo "'$1' is not '$2'"; return 1; }; }
property() { systemctl show --property="$2" --value "$1"; }
has_property() { property "$1" "$2" | grep -q -- "$3" || { property "$1" "$2"; return 1; }; }
journal_has() { journalctl --no-pager -u "$1" | grep -q -- "$2" || { journalctl --no-pager -n 20 -u "$1"; return 1; }; }
leader() { kvadm leader -o value; }
# documented HEADING N [PAGE]: the Nth block under that heading of local-cluster.md or of PAGE, as it stands there.
documented() {
  awk -v heading="$1" -v wanted="$2" '
    /^##/ { title = $0; sub(/^#+ /, "", title); inside = title == heading; blocks = 0 }
    /^ *```/ { open = !open; if (open) blocks++; next }
    inside && open && blocks == wanted' "/kvd-test/${3:-local-cluster.md}"
}
exposure() {
  local score
  score=$(systemd-analyze security --no-pager "$1" | sed -n 's/.*exposure level for [^:]*: \([0-9.]*\).*/\1/p')
  echo "exposure of $1: $score"
  awk -v score="$score" 'BEGIN { exit !(score != "" && score <= 2.0) }'
}

step "installation"
systemctl --version | head -1
check "the package installs" dpkg -i ./kvd.deb
check "nothing is started by it" not systemctl is-active kvd
check "no data is made by it" not test -e /var/lib/kvd/main
check "kvd has a version" kvd --version
check "the units have no fault" systemd-analyze verify --man=no kvd.service kvd@n1.service kvd-backup.timer
check "the manual page that the unit names is there" test -s /usr/share/man/man8/kvd.8.gz
check "the alerts are where the manual says" test -s "$(grep -o '/usr/share/.*alerts.yaml' /usr/share/doc/kvd/guides/monitor.md)"
check "bash completes kvcli" bash -c '. /usr/share/bash-completion/completions/kvcli && complete -p kvcli'
check "settings are for root and the group kvd" equal "$(stat -c '%U %G %a' /etc/kvd/kvd.yaml)" "root kvd 640"

step "one node"
sed -i.good 's/^security: auto/security: none/' /etc/kvd/kvd.yaml
check "a first start with a wrong setting fails" not systemctl start kvd
check "and is not tried again" has_property kvd ActiveState failed
check "nor does it make data" not test -e /var/lib/kvd/main/log
mv /etc/kvd/kvd.yaml.good /etc/kvd/kvd.yaml && chown root:kvd /etc/kvd/kvd.yaml
check "systemctl start kvd alone works" systemctl start kvd
check "it is ready by its own word" has_property kvd Type notify
check "it leads, and says so to systemd" until_true 30 has_property kvd StatusText "n1 leads, in step"
check "a key is written" kvcli put greeting hello
check "and read" equal "$(kvcli get -o raw greeting)" hello
check "another account is refused" not runuser -u nobody -- kvcli get greeting
check "HTTP answers" bash -c 'exec 3<> /dev/tcp/127.0.0.1/7480; printf "GET /kv/get?key=greeting HTTP/1.1\r\nHost: 127.0.0.1:7480\r\nAuthorization: Bearer $(kvadm key create)\r\nConnection: close\r\n\r\n" >&3; grep -q hello <&3'
check "HTTP has its page" bash -c 'exec 3<> /dev/tcp/127.0.0.1/7480; printf "GET /docs/ HTTP/1.1\r\nHost: 127.0.0.1:7480\r\nConnection: close\r\n\r\n" >&3; head -1 <&3 | grep " 200 "'
check "the daemon is the user kvd" equal "$(stat -c %U "/proc/$(property kvd MainPID)")" kvd
check "the watchdog watches it" has_property kvd WatchdogUSec "5min 30s"
check "kvd.service is closed enough" exposure kvd.service
check "it stops" systemctl stop kvd
check "a stop is no failure" has_property kvd Result success
mv /var/lib/kvd/main /var/lib/kvd/elsewhere
check "without its data it does not start, where a first start would" not systemctl start kvd
check "and makes none" not test -e /var/lib/kvd/main/log
check "the journal says which command would" journal_has kvd "kvd init"
systemctl stop kvd
rm -rf /var/lib/kvd/main && mv /var/lib/kvd/elsewhere /var/lib/kvd/main
check "with its data it does" systemctl start kvd
check "nothing is lost" equal "$(kvcli get -o raw greeting)" hello
mkdir /etc/kvd/off && mv /etc/kvd/kvd.yaml /etc/kvd/off && sed 's/^security: auto/security: none/' /etc/kvd/off/kvd.yaml > /etc/kvd/kvd.yaml
check "a wrong setting fails the restart" not systemctl restart kvd
check "and is not tried again" has_property kvd ActiveState failed
check "the journal names file and rule" journal_has kvd "kvd.yaml:.*security"
mv /etc/kvd/off/kvd.yaml /etc/kvd/kvd.yaml && rmdir /etc/kvd/off
check "mended, it starts" systemctl start kvd

step "backups"
backup_has() { kvadm backup changes /var/backups/kvd --prefix "$1" | grep '^1 \+put'; }
backup_has_ended() { has_property kvd-backup ActiveState '^inactive$'; }
check "the first start has scheduled a backup" systemctl is-enabled kvd-backup.timer
check "which follows" until_true 120 pgrep -u kvd -f 'backup run.* --follow .*--keep 7d'
check "and has a full copy" until_true 120 kvadm backup ls /var/backups/kvd
# From here on, as on a machine that is no node.
systemctl disable --now kvd-backup.timer kvd-backup
rm -r /etc/kvd/backup.env /var/backups/kvd/*
printf '%s\n' KVD_ENDPOINTS=127.0.0.1 KVD_KEY_FILE=/var/lib/kvd-backup/key >> /etc/default/kvd-backup
check "the timer is enabled" systemctl enable --now kvd kvd-backup.timer
check "it makes a full copy at once" until_true 60 kvadm backup ls /var/backups/kvd
check "and the run ends" until_true 30 backup_has_ended
check "the next one is planned" until_true 30 has_property kvd-backup.timer NextElapseUSecMonotonic '[1-9]'
check "the node tells the alert of it" bash -c 'exec 3<> /dev/tcp/127.0.0.1/7480; printf "GET /metrics HTTP/1.1\r\nHost: 127.0.0.1:7480\r\nConnection: close\r\n\r\n" >&3; grep -q "^kvd_backup_time_seconds" <&3'
check "kvd-backup.service is closed enough" exposure kvd-backup.service
# The real pause is five minutes.
mkdir -p /run/systemd/system/kvd-backup.timer.d
printf '[Timer]\nOnUnitInactiveSec=2s\nAccuracySec=1s\n' > /run/systemd/system/kvd-backup.timer.d/short.conf
echo 'BACKUP_OPTIONS=--follow --every 1s' >> /etc/default/kvd-backup
systemctl daemon-reload
check "the timer starts the next run" until_true 60 systemctl is-active kvd-backup
rm -r /run/systemd/system/kvd-backup.timer.d
systemctl daemon-reload
check "a key is written" kvcli put saved yes
check "the run follows, and saves it" until_true 60 backup_has saved
check "the backup is sound" kvadm backup verify /var/backups/kvd
check "the key is deleted" kvcli del greeting
check "and restored from the backup" kvcli restore greeting --from /var/backups/kvd --yes \
  --at "$(backup_has saved | awk '{ print $4 }')"

step "three nodes on this host"
cd /etc/kvd || exit 2
documented "Several nodes on one host" 1 > /kvd-test/three
cd /kvd-test || exit 2
check "the document has the commands" grep -q '^systemctl enable --now kvd@n1 kvd@n2 kvd@n3$' three
check "which make three nodes" bash -e <(grep -v '^systemctl' three)
check "the first of three is ready without the others" timeout 60 systemctl start kvd@n1
check "and says that it has no leader" has_property kvd@n1 StatusText "has no leader"
check "all are enabled and started" systemctl enable --now kvd@n1 kvd@n2 kvd@n3
export KVD_ENDPOINTS=127.0.0.1:7401,127.0.0.1:7402,127.0.0.1:7403
check "kvadm status shows a cluster that serves" until_true 30 kvadm status -q
kvadm status
check "a key is written" kvcli put colour green
check "and read" equal "$(kvcli get -o raw colour)" green
check "the node beside them is another cluster" equal "$(env -u KVD_ENDPOINTS kvcli get -o raw greeting)" hello
check "kvd@n1.service is closed enough" exposure kvd@n1.service
systemctl status --no-pager --lines=0 'kvd@*' | grep -E '●|Status:'

NODE=/usr/lib/kvd/node
start_client() {
  $NODE /kvd-test/steady-client.mjs > /kvd-test/client 2>&1 &
  client=$!
  sleep 2
}
# Ends the client, and says what became of its requests: a check of its own.
stop_client() {
  kill -TERM "$client" 2> /dev/null
  wait "$client"
  check "no request failed, no change is lost or doubled" equal "$?" 0
  tail -5 /kvd-test/client
}
# all_in_step SECONDS: every node follows or leads, and keeps up.
all_in_step() {
  local unit
  for unit in kvd@n1 kvd@n2 kvd@n3; do
    until_true "$1" has_property "$unit" StatusText '\(leads\|follows .*\), in step' || return 1
  done
}

step "restarts under a client that retries"
start_client
for round in 1 2 3; do
  unit=kvd@$(leader)
  check "restart $round, of the leader $unit" systemctl restart "$unit"
  check "all nodes keep up again" all_in_step 60
done
stop_client

step "a killed leader"
start_client
unit=kvd@$(leader)
restarts=$(property "$unit" NRestarts)
check "kill -s KILL of $unit" systemctl kill -s KILL "$unit"
check "systemd starts it again" until_true 60 has_property "$unit" NRestarts "^$((restarts + 1))$"
check "all nodes keep up again" all_in_step 60
check "the journal shows why" journal_has "$unit" "code=killed, status=9/KILL"
stop_client

step "an event loop that stands still"
start_client
unit=kvd@$(leader)
# The real span is 30 s; here it is shorter, for the length of the test alone.
mkdir -p "/run/systemd/system/$unit.service.d"
printf '[Service]\nWatchdogSec=6s\n' > "/run/systemd/system/$unit.service.d/short.conf"
systemctl daemon-reload
check "$unit restarts with a shorter watchdog" systemctl restart "$unit"
restarts=$(property "$unit" NRestarts)
sleep 15
check "a node whose loop runs outlives its watchdog" has_property "$unit" NRestarts "^$restarts$"
check "it leads again" kvadm failover --to "${unit#kvd@}"
kill -STOP "$(property "$unit" MainPID)"
check "one that stands still is killed and started again" until_true 90 has_property "$unit" NRestarts "^$((restarts + 1))$"
check "all nodes keep up again" all_in_step 60
check "the journal shows why" journal_has "$unit" "Watchdog timeout"
stop_client
rm -r "/run/systemd/system/$unit.service.d"
systemctl daemon-reload

step "upgrade"
echo '# a line of the operator' >> /etc/kvd/kvd.yaml
version=$(dpkg-query -W -f '${Version}' kvd)
pids=$(for unit in kvd kvd@n1 kvd@n2 kvd@n3 kvd-backup; do property $unit MainPID; done)
start_client
check "the package upgrades" dpkg -i ./kvd-upgrade.deb
check "it is the new version" equal "$(dpkg-query -W -f '${Version}' kvd)" "$version.1"
for unit in kvd kvd@n1 kvd@n2 kvd@n3 kvd-backup; do
  check "$unit runs" systemctl is-active $unit
  check "$unit is a new process" not grep -qx "$(property $unit MainPID)" <<< "$pids"
done
stop_client
check "the data is there" equal "$(kvcli get -o raw colour)" green
check "that of the node alone, too" equal "$(env -u KVD_ENDPOINTS kvcli get -o raw greeting)" hello
check "the operator's settings stay" grep -q "a line of the operator" /etc/kvd/kvd.yaml

step "removal and purge"
check "the package is removed" dpkg -r kvd
check "nothing runs" not pgrep -u kvd
check "the data stays" test -e /var/lib/kvd/n1/log/data.mdb
check "it installs again" dpkg -i ./kvd.deb
for unit in kvd@n1 kvd@n2 kvd@n3 kvd-backup.timer; do
  check "$unit is still enabled" systemctl is-enabled $unit
  check "$unit runs again" systemctl is-active $unit
done
check "and starts on its data" systemctl start kvd kvd@n1 kvd@n2 kvd@n3
check "which is whole" equal "$(kvcli get -o raw colour)" green
check "the package is purged" dpkg -P kvd
check "its settings are gone" not test -e /etc/kvd/kvd.yaml
check "the data stays still" test -e /var/lib/kvd/n1/log/data.mdb
check "and so does the backup" test -n "$(ls /var/backups/kvd)"
check "no unit has failed on the way" equal "$(systemctl list-units --failed --plain --no-legend 'kvd*')" ""
check "no link to a unit is left" equal "$(find /etc/systemd -name 'kvd*')" ""
check "it installs again" dpkg -i ./kvd.deb
check "and a purge that is asked for it takes the data" env KVD_PURGE_DATA=yes dpkg -P kvd
check "which is gone" not test -e /var/lib/kvd

step "an encrypted node with an etcd listener"
gateway() { pgrep --parent "$(property kvd MainPID)" --full kvd-etcd-door; }
etcd_put() { $NODE etcd-put.mjs https://127.0.0.1:2379 "$1" prod/ca.crt app.pem; }
doctor_says() { kvadm doctor | grep -- "$1"; }
export KVD_ENDPOINTS=127.0.0.1:7400 KVD_KEY_FILE=/kvd-test/prod/admin.key
check "the package installs" dpkg -i ./kvd.deb
check "it makes certificates" kvadm cluster new n1=127.0.0.1 --out prod
install -m 0600 prod/n1.node /etc/kvd/
documented "Enable the listener" 1 etcd-api.md >> /etc/kvd/kvd.yaml
check "the node starts with the settings of the manual" systemctl start kvd
check "a principal gets a certificate" bash -e <(documented "Enable the listener" 2 etcd-api.md)
check "a key is written through the etcd listener" until_true 30 etcd_put first
check "and read by kvcli" equal "$(kvcli get -o raw first)" first
check "the etcd listener is the user kvd" equal "$(stat -c %U "/proc/$(gateway)")" kvd
check "it goes first when memory runs out" equal "$(cat "/proc/$(gateway)/oom_score_adj")" 500
node_pid=$(property kvd MainPID)
check "the etcd listener is killed" kill -KILL "$(gateway)"
check "it comes back" until_true 60 etcd_put second
check "under the same node" equal "$(property kvd MainPID)" "$node_pid"
check "doctor reports it" doctor_says "its etcd listener has exited once"
check "the journal has the reason" journal_has kvd "etcd_ended.*SIGKILL"
check "the sandbox allows a renewal" kvadm cert renew --valid 5d
check "the etcd listener loads the new certificate" until_true 60 journal_has kvd etcd_certificate_renewed
check "doctor warns of its end" doctor_says "its certificate expires in 5 days"
check "the renewal timer runs by default" systemctl is-active kvd-cert-renew.timer
check "without the CA, its service does nothing" systemctl start kvd-cert-renew
cp -a prod /etc/kvd/admin
check "with the CA, it needs no settings" systemctl start kvd-cert-renew
check "and renews the certificate" until_true 30 journal_has kvd-cert-renew "renewed: n1"
rm -r /etc/kvd/admin
check "renewal can be turned off" systemctl mask --now kvd-cert-renew.timer
check "the node has made a key, and its backup runs" until_true 120 kvadm backup ls /var/backups/kvd
systemctl stop kvd-backup
install -m 0600 -o kvd prod/admin.key /etc/kvd/backup.key
install -d -o kvd /srv/kvd
cat >> /etc/default/kvd-backup << 'SETTINGS'
BACKUP_DIR=/srv/kvd
BACKUP_OPTIONS=--encrypt-to age1lgmauce4znrtfq9szmdprzpg0pfnc5rz43javm32ac06fknyuy6q3krq62
KVD_KEY_FILE=/etc/kvd/backup.key
SETTINGS
check "a backup starts with a key and another directory" systemctl start kvd-backup
check "it saves encrypted files" until_true 60 journal_has kvd-backup "/srv/kvd: .* saved"
check "which are whole" kvadm backup verify /srv/kvd --hashes-only
check "the package upgrades" dpkg -i ./kvd-upgrade.deb
check "renewal stays off" not systemctl is-active kvd-cert-renew.timer
check "the etcd listener is open again" until_true 60 etcd_put third
check "it stops" systemctl stop kvd
check "a stop is no failure" has_property kvd Result success
# The backup is the same user, and may still run.
systemctl stop kvd-backup.timer kvd-backup
check "no etcd listener is left" not pgrep --list-full -u kvd
check "the package is purged" env KVD_PURGE_DATA=yes dpkg -P kvd
unset KVD_KEY_FILE

step "a move from etcd, and back"
etcd_client() {
  etcdctl --endpoints https://127.0.0.1:2379 --cacert /etc/etcd/authority.crt --cert /etc/etcd/host.crt --key /etc/etcd/host.key "$@"
}
if [ -d /etc/etcd ]; then
  useradd --system etcd && chown -R etcd /etc/etcd && chmod 700 /etc/etcd
  printf '%s\n' '[Service]' Type=notify User=etcd StateDirectory=etcd EnvironmentFile=/etc/default/%p ExecStart=/usr/bin/etcd \
    '[Install]' WantedBy=multi-user.target > /etc/systemd/system/etcd.service
  printf 'ETCD_%s\n' DATA_DIR=/var/lib/etcd/default {LISTEN,ADVERTISE}_CLIENT_URLS=https://127.0.0.1:2379 CLIENT_CERT_AUTH=true \
    CERT_FILE=/etc/etcd/host.crt KEY_FILE=/etc/etcd/host.key TRUSTED_CA_FILE=/etc/etcd/authority.crt > /etc/default/etcd
  check "etcd starts" systemctl enable --now etcd
  check "and takes a key" etcd_client put store etcd
  check "the package installs" dpkg -i ./kvd.deb
  check "a plan is made from the unit" kvadm migrate plan /etc/systemd/system/etcd.service --out moved
  check "the move refuses while etcd is enabled" not kvadm migrate run moved
  systemctl disable --now etcd
  check "the move ends well" kvadm migrate run moved --ignore dry-run
  check "the etcd listener has the key" equal "$(etcd_client get store --print-value-only)" etcd
  check "and takes another" etcd_client put store kvd
  check "kvd starts with the machine" systemctl is-enabled kvd kvd-backup.timer
  check "its backup follows" until_true 120 pgrep -u kvd -f 'backup run.* --follow .*--keep 7d'
  check "and has a full copy" until_true 120 kvadm backup ls /var/backups/kvd
  check "the way back ends well" kvadm migrate rollback moved
  check "nothing of kvd runs" not pgrep -u kvd
  check "etcd starts again" systemctl enable --now etcd
  check "with what kvd has taken" equal "$(etcd_client get store --print-value-only)" kvd
  systemctl disable --now etcd
  check "the package is purged" env KVD_PURGE_DATA=yes dpkg -P kvd
else
  echo "SKIPPED: it needs etcd, etcdctl and openssl"
fi

step "other Nodes"
runs_on() { equal "$(readlink "/proc/$(property kvd MainPID)/exe")" "$1"; }
check "the package installs" dpkg -i ./kvd.deb
check "it starts" systemctl start kvd
check "on its own Node" runs_on /usr/libexec/kvd/node
check "the package for the system's Node is refused without one" not dpkg -i ./kvd-system-node.deb
check "and the installed one still restarts" systemctl restart kvd
check "on its own Node" runs_on /usr/libexec/kvd/node
# Debian's Node is too old, so a copy stands in for a newer package.
cp /opt/kvd/node /usr/bin/node
find /opt/kvd -name libatomic.so.1 -exec cp {} /usr/lib ';'
check "the package for the system's Node replaces it" dpkg -i --force-depends ./kvd-system-node.deb
check "and runs on that" runs_on /usr/bin/node
echo KVD_NODE=/opt/kvd/node >> /etc/default/kvd
check "it restarts" systemctl restart kvd
check "on the Node that KVD_NODE names" runs_on /opt/kvd/node
check "the package is purged" env KVD_PURGE_DATA=yes dpkg -P kvd

step "a clone"
cd /opt/kvd || exit 2
bin/kvadm cluster new n1=127.0.0.1:7400
documented "Install from a clone" 1 README.md > /kvd-test/clone
documented "Install from a clone" 2 README.md > /kvd-test/back-off
check "the document has the commands" grep -q '^systemctl enable --now kvd$' /kvd-test/clone
check "which install a clone, and start it" bash -e /kvd-test/clone
check "it leads" until_true 30 has_property kvd StatusText "n1 leads, in step"
check "a key is written" env -u KVD_ENDPOINTS kvcli put greeting hello
check "the manual page that the unit names is there" test -s /usr/local/share/man/man8/kvd.8
check "the drop-in for longer pauses is installed" bash -e /kvd-test/back-off
systemctl daemon-reload
check "and is read" has_property kvd DropInPaths back-off.conf
check "it stops" systemctl stop kvd
check "a stop is no failure" has_property kvd Result success
cd /kvd-test || exit 2

echo "$((checks - failures)) passed, $failures failed"
[ "$failures" = 0 ]
