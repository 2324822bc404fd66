import type { Reason } from "../../../core/base/program-error.ts";
import type { ShellStatus } from "../../../system/processes/signals.ts";

/** Exit codes by cause, as documented in `help exit-codes`. */
export const EXIT_CODES = {
  done: 0,
  negative: 1,
  usage: 2,
  notApplied: 3,
  unknown: 4,
  refused: 5,
  unhealthy: 7,
  unsafe: 8,
  local: 9,
  lost: 10,
  removed: 11,
  interrupted: 130,
} as const satisfies Record<Reason | "done" | "removed", number>;

export type ExitCode = (typeof EXIT_CODES)[keyof typeof EXIT_CODES] | ShellStatus;

/** For `kvcli` and `kvadm`. */
export const CLIENT_EXIT_TABLE = `CODE  MEANING                                                          RETRY
0     success
1     a negative answer: key or lease absent, a condition that does not
      hold, not the leader, no leader, a cluster that is not usable,
      states that differ                                                no
2     usage error: the command line, an environment variable, or a
      request that is malformed or impossible                           no
3     not connected, no quorum, timeout: certainly not applied          yes
4     outcome unknown: may have been applied; the message names the
      request id that makes repeating it safe                           with the id
5     refused by the cluster: too large, no space, bad value, a
      revision that is compacted                                        after a fix
7     a member is unhealthy: health, is-healthy, doctor, check; a
      directory or file is damaged: inspect, recover, snapshot, backup
8     unsafe: it may cost the cluster its majority, or writes           no
9     a local file, directory, socket or command                        after a fix
10    the lock or leadership was lost; its command was terminated
130   interrupted (SIGINT)
143   terminated (SIGTERM)
      lock and elect return the exit code of the command that they ran
`;

/** For `kvlab`. */
export const LAB_EXIT_TABLE = `CODE  MEANING
0     success; no violation was found
1     an invariant was violated: the report shows the seed and how to replay it
2     usage error: the command line or an environment variable
9     a local file or directory
130   interrupted (SIGINT); partial results are reported
143   terminated (SIGTERM)
`;

/** For `kvd`. A service manager should not restart it on 2, 7, 8 and 11. */
export const DAEMON_EXIT_TABLE = `CODE  MEANING                                                          RESTART
0     clean shutdown
2     configuration or usage error                                      no
7     the data directory is damaged, or its promises are lost           no
8     the data directory is another node's or cluster's, already in
      use, or of a newer format                                         no
9     the data directory is missing or unreadable, or the port is taken yes
11    this node was removed from its cluster                            no
137   stopped itself, by SIGKILL: a failed or full disk, or a broken
      invariant; the last lines of the log say which                    yes
`;
