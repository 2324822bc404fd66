// Serves one Kubernetes request from the console, then exits. Decoding history or replaying a backup takes seconds, which
// must not block the gateway.

import { misuse } from "../../../client/arguments/misuse.ts";
import { openClient } from "../../../client/open.ts";
import { KvdError } from "../../../core/base/errors.ts";
import { ProgramError } from "../../../core/base/program-error.ts";
import { REGISTRY } from "../../../tools/kube/objects/names.ts";
import { restoreReport, timelineReport } from "./kube-reports.ts";
import type { KubeAnswer, KubeTask } from "./kube-tasks.ts";

async function answer({ address, key, viewer, request }: KubeTask, signal: AbortSignal): Promise<KubeAnswer> {
  try {
    // Only the local node knows the gateway's key.
    const own = await openClient({
      endpoints: [address],
      ...(key !== undefined && { key, onlyEndpoints: true }),
    });
    const cluster = { client: own.onBehalfOf(viewer), root: REGISTRY, signal, onProgress() {}, onNote() {} };
    const report =
      request.kind === "timeline" ? timelineReport(cluster, request) : restoreReport(cluster, request);
    return { report: await report.finally(() => own.close()) };
  } catch (error) {
    if (error instanceof KvdError) return { failure: error.failure };
    if (error instanceof ProgramError) return { failure: misuse(error.message).failure };
    return { fault: error instanceof Error ? (error.stack ?? error.message) : String(error) };
  }
}

// By default, this signal starts Node's debugger.
process.on("SIGUSR1", () => undefined);
const stop = new AbortController();
process.once("disconnect", () => stop.abort());
process.once("message", async (task: KubeTask) => {
  process.send?.(await answer(task, stop.signal), () => process.exit());
});
