import { metricOf } from "../../../core/base/metrics.ts";
import { RETIRED_MARK } from "../../../node/settings/retired-file.ts";
import { answeredOf, type Finding } from "../../../tools/monitor/findings.ts";
import type { PolledMember } from "../../../tools/monitor/poll.ts";

/** The members that still start from a bootstrap file, although others have joined since. */
export function outdatedInitFiles(members: readonly PolledMember[]): readonly Finding[] {
  const answered = answeredOf(members);
  // Ids start at 1 and are never reused.
  const everJoined = Math.max(...answered.flatMap(({ status }) => [status.id, status.peers.length + 1]));
  return answered
    .filter(({ status }) => (metricOf(status.measures, "init_file_founders") ?? everJoined) < everJoined)
    .map(({ name }) => ({
      severity: "warning",
      subject: name,
      evidence: "it starts with --init from a file that predates the cluster's growth",
      consequence: "on an empty volume, that file can bootstrap a second cluster, whose writes would be lost",
      remedy: `add the line '${RETIRED_MARK}' to that file, or start the node without --init`,
    }));
}
