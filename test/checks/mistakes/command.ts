import { strict as assert } from "node:assert";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import {
  CannotRunError,
  type Faults,
  inScratchDirectory,
  runCheck,
  TEXT,
  TEXTS,
  UsageError,
} from "../../framework/long-check.ts";
import { enterNetwork } from "../../framework/machines/network.ts";
import { type Prometheus, startPrometheus } from "../../framework/processes/prometheus.ts";
import { type Attempt, tryClients } from "./clients.ts";
import { disagreements } from "./judge.ts";
import { rollingRestart, startAll } from "./rolling-restart.ts";
import { type Machine, obstacle, PORTS, Site } from "./site.ts";
import { MISTAKES, type Mistake } from "./table.ts";

const USAGE = `npm run check -- mistakes [--only NAME]... [--on one|all]

Makes each operator mistake on one node of an encrypted cluster, and then on all three. New library, HTTPS and
etcd clients try a read and a write at every node. kvadm status, health and is-ready, the probes and the
alerts of a real Prometheus must agree with what they got. The manual's rolling restart must not end the
service of any interface, and its fix must work and keep all acknowledged writes.
It takes about half a minute for each case, and needs network namespaces, etcdctl, faketime and prometheus.

The mistakes: ${Object.keys(MISTAKES).join(", ")}`;

/** How long kvd may take to notice a change. This includes reloading files, and a scrape. */
const SETTLE_MS = 60_000;

await runCheck({ usage: USAGE, options: { only: TEXTS, on: TEXT } }, async ({ only, on }) => {
  const unknown = only.find((name) => !Object.hasOwn(MISTAKES, name));
  if (unknown !== undefined) throw new UsageError(`no mistake is named "${unknown}"`);
  if (on !== undefined && on !== "one" && on !== "all") throw new UsageError("--on must be one or all");
  const reason = obstacle();
  if (reason) throw new CannotRunError(`skipped: ${reason}`);
  await enterNetwork(1500);
  for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));
  const cases = Object.entries(MISTAKES)
    .filter(([name]) => only.length === 0 || only.includes(name))
    .flatMap(([name, mistake]) =>
      (on === undefined ? ["one", "all"] : [on]).map((extent) => ({
        title: `${name}, on ${extent}`,
        mistake,
        isEverywhere: extent === "all",
      })),
    );
  const faults: string[] = [];
  while (cases.length > 0) faults.push(...(await onNewSite(cases)));
  return faults;
});

interface Case {
  readonly title: string;
  readonly mistake: Mistake;
  readonly isEverywhere: boolean;
}

/** Takes cases from the queue until one fails or leaves traces. Each other one ends with a healthy cluster, which is reused. */
function onNewSite(queue: Case[]): Promise<Faults> {
  return inScratchDirectory({ name: "mistakes" }, async (directory) => {
    const site = new Site(directory);
    const urls = site.machines.map(({ address }) => `https://${address}:${PORTS.http}`);
    await site.open();
    const prometheus = await startPrometheus(directory, { kvd: urls }, join(site.secrets, "ca.crt"));
    try {
      for (let next = queue.shift(); next !== undefined; next = queue.shift()) {
        const { title, mistake, isEverywhere } = next;
        console.log(title);
        try {
          await play(site, prometheus, mistake, isEverywhere ? site.machines : site.machines.slice(1, 2));
        } catch (error) {
          console.log(`  failed: ${(error as Error).message}`);
          return [`${title}: ${(error as Error).message}`];
        }
        if (mistake.leavesTraces) break;
      }
      return [];
    } finally {
      await Promise.all([prometheus.stop(), site.close()]);
    }
  });
}

async function play(site: Site, prometheus: Prometheus, mistake: Mistake, machines: readonly Machine[]) {
  const acknowledged: string[] = [];
  /** Waits until the clients get what is expected, and kvd agrees with them. */
  const settle = async (stage: string, expected: "served" | "risk" | "outage" | "any") => {
    const endMs = performance.now() + SETTLE_MS;
    for (;;) {
      const all = await tryClients(site);
      acknowledged.push(...all.filter(({ writes }) => writes).map(({ key }) => key));
      const attempts = all.filter(
        (one) =>
          !(
            expected === "any" &&
            one.via === mistake.withdraws &&
            machines.includes(one.machine) &&
            !one.reads
          ),
      );
      const failed = attempts.filter(({ reads, writes }) => !reads || !writes);
      const isAtRisk = expected === "risk" || (expected === "any" && mistake.effect === "risk");
      const faults = await disagreements(site, prometheus, { attempts, isAtRisk });
      const isExpected = {
        served: failed.length === 0,
        risk: failed.every(({ reads }) => reads),
        outage: failed.length > 0,
        any: true,
      }[expected];
      const outcome = `${stage}: ${failed.map(failureText).join(", ") || "all clients are served"}`;
      if (isExpected && faults.length === 0) return console.log(`  ${outcome}`);
      assert(performance.now() < endMs, [outcome, ...faults].join("\n    "));
      await sleep(2_000);
    }
  };
  if (site.isNew) await settle("before", "served");
  site.isNew = false;
  await mistake.make(site, machines);
  await settle("after the mistake", mistake.effect === "hidden" ? "served" : mistake.effect);
  console.log(`  the rolling restart: ${(await rollingRestart(site, site.machines, 8_000)) ?? "completes"}`);
  await settle("after the rolling restart", "any");
  await mistake.fix(site, machines);
  await startAll(site);
  await settle("after the fix", "served");
  // The last restart's reservation would decide where the next case's restart may begin.
  await site.run("kvcli del _kvd/stop-reservation");
  const stored = await site.must("kvcli keys tried/");
  assert.deepEqual(
    acknowledged.filter((key) => !stored.includes(key)),
    [],
    "acknowledged writes are lost",
  );
}

function failureText({ machine, via, reads }: Attempt): string {
  return `${via} ${reads ? "writes fail" : "fails"} at ${machine.name}`;
}
