// Runs the manual's rolling restart, and has clients try the cluster after each stop and start.

import { strict as assert } from "node:assert";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { REPOSITORY } from "../../framework/repository.ts";
import { until } from "../../framework/until.ts";
import { servicesOf } from "./clients.ts";
import type { Machine, Site } from "./site.ts";

const RESTART = "systemctl restart kvd";
/** Time for a new leader's election, on a busy machine. */
const FAILOVER_MS = 20_000;

function documentedSteps(): readonly string[] {
  const manual = readFileSync(join(REPOSITORY, "docs/guides/operate.md"), "utf8");
  const script = /## Rolling restart\n[^`]*```\n([^`]*)```/.exec(manual)?.[1] ?? "";
  const steps = script.split("&&").map((step) => step.trim());
  assert(steps.includes(RESTART), "the manual's rolling restart restarts the service");
  return steps;
}

/**
 * Resolves to the reason why it stopped early, or to undefined. Rejects if an interface loses its service. `patienceMs` replaces
 * the manual's five minutes.
 */
export async function rollingRestart(
  site: Site,
  machines: readonly Machine[],
  patienceMs: number,
): Promise<string | undefined> {
  const before = [...(await servicesOf(site))];
  const keepsServing = (when: string) =>
    until(
      `${before.join(", ")} go on ${when}`,
      async () => {
        const now = await servicesOf(site);
        return before.every((service) => now.has(service));
      },
      FAILOVER_MS,
    );
  for (const machine of machines)
    for (const step of documentedSteps()) {
      if (step === RESTART) {
        await machine.stop();
        await keepsServing(`while ${machine.name} is stopped`);
        if (!(await machine.start())) return `${machine.name} does not start`;
        continue;
      }
      const failure = await runStep(site, step.replaceAll("n2", machine.name), patienceMs).then(
        () => undefined,
        (error: Error) => error.message,
      );
      if (failure !== undefined) return keepsServing("after it has stopped").then(() => failure);
    }
  await keepsServing("after the last restart");
  return undefined;
}

/** Runs `kvadm` in this process, which saves most of the check's CPU time. */
function runStep(site: Site, step: string, patienceMs: number): Promise<unknown> {
  const awaited = /^timeout 5m sh -c 'until (kvadm .*); do sleep 1; done'$/.exec(step)?.[1];
  return awaited === undefined
    ? site.must(step.replace(" 5m", ` ${patienceMs}ms`))
    : until(
        `${awaited} passes`,
        async () => (await site.run(awaited)).status === 0 || sleep(500, false),
        patienceMs,
      );
}

/** The restart that a fix needs, which nothing may block. A node that is down is simply started. */
export async function restartToFix(site: Site, machines: readonly Machine[]): Promise<void> {
  const running = machines.filter(({ isRunning }) => isRunning);
  await startAll(site);
  const failure = await rollingRestart(site, running, 60_000);
  assert.equal(failure, undefined, `the fix is blocked: ${failure}`);
}

export async function startAll({ machines }: Site): Promise<void> {
  await Promise.all(machines.map(async (one) => assert(await one.start(), `${one.name} does not start`)));
}
