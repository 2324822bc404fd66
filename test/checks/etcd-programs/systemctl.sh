#!/bin/sh
# Stands in for systemd on a host of this check. It runs the real units of /etc/systemd with their user, their variables and
# their commands, but without their sandbox, and never starts one again.
set -eu
state=/var/lib/units
mkdir -p $state

lines() { find /etc/systemd -name "$1" -exec sed -n "s/^$2=//p" {} +; }
runs() { [ -s "$state/$1.pid" ] && grep -qs '^State:.[^Z]' "/proc/$(cat "$state/$1.pid")/status"; }

start() {
  if runs "$1"; then return; fi
  # The check cuts the power of a machine at this moment. By then the others have heard that it has restored the file.
  if [ "$1" = kvd.service ] && rm /etc/power-cut 2> /dev/null; then sleep 3; kill -KILL $PPID; exit 1; fi
  if [ "$1" = kvd.service ]; then sh /etc/kvd/first-start.sh; fi
  user=$(lines "$1" User)
  for directory in $(lines "$1" StateDirectory); do install -d -o "$user" -g "$user" -m 0700 "/var/lib/$directory"; done
  (
    for variable in $(lines "$1" Environment); do export "${variable?}"; done
    for file in $(lines "$1" EnvironmentFile); do
      [ -e "${file#-}" ] || continue
      while read -r variable; do
        case $variable in [A-Z]*) export "$(echo "$variable" | tr -d '"')" ;; esac
      done < "${file#-}"
    done
    cd /
    exec setsid setpriv --reuid "$user" --regid "$user" --clear-groups sh -c "exec $(lines "$1" ExecStart)"
  ) >> "$state/$1.log" 2>&1 < /dev/null &
  echo $! > "$state/$1.pid"
  if [ "$1" = kvd.service ] && [ -e /etc/kvd/first-start ]; then
    while runs "$1" && [ ! -e /var/lib/kvd/main/contact ]; do sleep 0.05; done
    (set -a && . /run/kvd-start.env && sh /etc/kvd/schedule-backup.sh)
    rm /etc/kvd/first-start
  fi
}

stop() {
  if runs "$1"; then kill "$(cat "$state/$1.pid")"; fi
  while runs "$1"; do sleep 0.05; done
}

verb=$1
shift
for unit in "$@"; do
  case $unit in --*) continue ;; esac
  unit=${unit%.*}.service
  case $verb in
    cat) cat "/etc/systemd/$unit" ;;
    is-enabled) cat "$state/$unit.enabled" ;;
    is-active) runs "$unit" ;;
    enable) echo enabled > "$state/$unit.enabled" && start "$unit" ;;
    disable) rm -f "$state/$unit.enabled" && stop "$unit" ;;
    restart) stop "$unit" && start "$unit" ;;
    *) exit 2 ;;
  esac
done
