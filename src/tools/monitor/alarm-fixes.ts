import type { Alarm, AlarmKind } from "../../core/wire/alarm.ts";

/** What an operator does about an alarm for which `kvadm doctor` has no check of its own. */
export function alarmFix({ kind, member }: Pick<Alarm, "kind" | "member">): string {
  const fixes: Partial<Record<AlarmKind, string>> = {
    state_differs: "run kvadm check, which quarantines the minority",
    state_lost: `start an intact member, from which ${member} fetches a snapshot, or restore a backup`,
    files_lost: `do not restart ${member} yet: run kvadm snapshot save FILE, then see "A node's files were deleted" in docs/guides/troubleshoot.md`,
    disk_stalled: `check the disk of ${member} with dmesg and iostat -x`,
    no_room: `free disk space or inodes on ${member}; see df -h and df -i`,
    backup_paused: `free disk space on ${member}, or change BACKUP_DIR in /etc/default/kvd-backup`,
    at_limit: `raise that limit on ${member}`,
    behind: `check the links of ${member} with kvadm net, and its disk with iostat -x`,
    overloaded: "find the busiest client with kvadm top, and throttle it",
    results_full:
      "have the named client send fewer writes with an idempotency key; results expire within 17 minutes",
    expiries_full: "revoke unused leases, delete expiring keys, or use shorter TTLs",
    copied: "start all other voters",
    link_failed:
      "check the path with kvadm net; give a refused node its own data directory back, or replace it",
    unknown_peer: `get a current member's key with kvadm member key on its host; then, as root on ${member}: kvadm member trust KEY`,
    ballot_jump: "run kvadm bundle on the sender, and report a bug",
    move_stuck:
      "find the move with kvadm shard ls, and start the missing members of its groups, or free disk space on them",
    crl_unusable: `put a valid revocation list at the tls.crl of ${member}`,
    certificate_unusable: `repair the TLS files of ${member}; unless it sets tls.cert, you can run kvadm cert renew ${member}`,
    certificate_invalid: `check the clock of ${member}; then run kvadm cert renew ${member} (--host sets its names), or replace its configured certificate files`,
    port_unavailable: `find the other process with ss -ltnp on ${member}, and stop it`,
    restart_needed: `restart kvd on ${member}`,
  };
  return fixes[kind] ?? `run journalctl -u kvd on ${member}, and look up ${kind} in docs/reference/alarms.md`;
}
