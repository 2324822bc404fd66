import { cpSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import t, { type Test } from "tap";
import { freePorts } from "../../../../src/tools/dev/ports.ts";
import { namesIn } from "../../../../src/tools/migration/deployment/machine.ts";
import { directoryServices } from "../../../../src/tools/migration/deployment/services.ts";
import {
  type CommandLine,
  endChild,
  isInstalled,
  startChild,
} from "../../../framework/processes/processes.ts";
import { runProgram } from "../../../framework/processes/programs.ts";
import { until } from "../../../framework/until.ts";

const options = { skip: !isInstalled("etcd") && "needs etcd", timeout: 600_000 };
const WAIT_MS = 120_000;

/** Every etcd of this site has the same ids, because none names its peer URL. */
async function siteOf(t: Test) {
  const dir = mkdtempSync(join(tmpdir(), "kvd-record-"));
  const at = (name: string) => join(dir, name);
  const [[udp], ports] = [await freePorts(1), await freePorts(4, "tcp")];
  const stops: (() => Promise<unknown>)[] = [];
  t.teardown(async () => {
    const services = directoryServices(at("kvd"));
    await services.stopBackup().then(services.stopNode);
    await Promise.all(stops.map((stop) => stop()));
    rmSync(dir, { recursive: true });
  });
  const start = async (data: string, place = 0, ...flags: string[]) => {
    const [client, peer] = ports.slice(2 * place).map((port) => `http://127.0.0.1:${port}`);
    const urls = [`--listen-client-urls=${client}`, `--advertise-client-urls=${client}`];
    const command: CommandLine = [
      "etcd",
      `--data-dir=${at(data)}`,
      `--listen-peer-urls=${peer}`,
      ...urls,
      ...flags,
    ];
    const child = startChild(command, { stdio: "ignore" });
    const stop = () => endChild(child, "SIGTERM");
    stops.push(stop);
    await until(
      "etcd serves",
      async () => (await fetch(`${client}/health`).catch(() => undefined))?.ok,
      WAIT_MS,
    );
    return { pid: `${child.pid}`, client, command, stop };
  };
  const kvadm = (...words: string[]) => runProgram("kvadm", ["move", ...words], { timeoutMs: WAIT_MS });
  return {
    at,
    start,
    plan: (...sources: string[]) => kvadm("plan", ...sources, `--port=${udp}`, `--out=${at("plan")}`),
    run: (...more: string[]) => kvadm("run", at("plan"), `--dir=${at("kvd")}`, ...more),
  };
}

t.test("after the stop, a trace of a later process blocks", options, async (t) => {
  const { at, start, plan, run } = await siteOf(t);
  const first = await start("m");
  t.match(await plan(first.pid), { status: 0 });
  await first.stop();
  cpSync(at("m"), at("m2"), { recursive: true });
  await (await start("m2")).stop();
  const copied = await run("--ignore=dry-run");
  t.match(copied, { status: 5, stderr: /ran more recently in '.*m2'.*\n.*start etcd, and use .* --wait/ });
  t.notMatch(copied.stderr, "has restarted");

  await (await start("m", 0, "--max-txn-ops=7")).stop();
  const restarted = await run("--ignore=dry-run");
  t.match(restarted, { status: 5, stderr: /etcd has restarted since .*\n.*--ignore restart$/m });

  const blocked = await start("m", 0, "--listen-metrics-urls=http://127.0.0.1:0,http://127.0.0.2:0");
  t.match(await run("--dry-run"), { status: 5 });
  await blocked.stop();
  t.match(await run(), { status: 5, stderr: /blocking: --listen-metrics-urls/ });
});

t.test("an alarm CORRUPT blocks, even if etcd raises it after the plan", options, async (t) => {
  const { start, plan, run } = await siteOf(t);
  const { pid, client, stop } = await start("m");
  t.match(await plan(pid), { status: 0 });
  const body = JSON.stringify({ action: "ACTIVATE", alarm: "CORRUPT" });
  await fetch(`${client}/v3/maintenance/alarm`, { method: "POST", body });
  const stderr = /CORRUPT alarm for an unidentified member.*alarm disarm/;
  t.match(await plan(pid), { status: 5, stderr });
  await stop();
  t.match(await run("--ignore=dry-run"), { status: 8, stderr });
});

t.test("of two etcds with the same ids, only the chosen one migrates", options, async (t) => {
  const { at, start, plan, run } = await siteOf(t);
  const [events, main] = [await start("events", 1), await start("m")];
  const recorded = () => readFileSync(at("plan/default.etcd.json"), "utf8");
  t.match(await plan(), { status: 2, stderr: /several etcd clusters/ });
  t.match(await plan(main.pid, events.pid), { status: 5, stderr: /the same member id/ });
  writeFileSync(at("flags"), main.command.join(" "));
  t.match(await plan(at("flags")), { status: 0 });
  t.match(recorded(), `"pid":${main.pid},`);

  await main.stop();
  cpSync(at("m"), at("m2"), { recursive: true });
  const later = await start("m2");
  t.match(
    await run(),
    { status: 8, stderr: /etcd is running on this machine/ },
    "its etcd listener shows it, with other data",
  );
  t.match(recorded(), `"pid":${later.pid},`);
  await later.stop();
  t.match(await run(), { status: 5, stderr: /no dry run has passed.*\n.*--ignore dry-run$/m });
  t.strictSame(namesIn(at("kvd")), []);
  t.match(await run("--ignore=dry-run"), {
    status: 0,
    stderr: /not completed a dry run.*\nkvd uses the data in '.*m2'/,
  });
});

t.test("a migration with a damaged or missing file is refused, and makes no node", options, async (t) => {
  const { at, start, plan, run } = await siteOf(t);
  const { pid, stop } = await start("m");
  t.match(await plan(pid), { status: 0 });
  await stop();
  const log = "m/member/wal/0000000000000000-0000000000000000.wal";
  const otherIds = readFileSync(at("plan/plan.yaml"), "utf8").replace(/(etcd_member_ids:\s+- )\S+/, "$1abc");
  const cases = [
    ["plan/plan.yaml", "format: 1", 2, /plan\.yaml: .*copy the plan directory again/s],
    ["plan/plan.yaml", otherIds, 8, /lists different members than the plan/],
    ["plan/default.etcd.json", "{", 9, /json' is damaged: remove it, and repeat the dry run/],
    ["m/member/snap/db", undefined, 9, /cannot read etcd's file .*ENOENT; specify this machine's/],
    [log, undefined, 8, /has no etcd log/],
    [log, "", 7, /its log does not begin with the member's id/],
  ] as const;
  const etcdFiles = () => readdirSync(at("m"), { recursive: true }).sort();
  const before = etcdFiles();
  for (const [file, content, status, stderr] of cases) {
    renameSync(at(file), at("sound"));
    if (content !== undefined) writeFileSync(at(file), content, { mode: 0o600 });
    t.match(await run("--ignore=dry-run"), { status, stderr }, stderr.source);
    renameSync(at("sound"), at(file));
  }
  t.match(await run("--node=n9"), { status: 2, stderr: /no member is named 'n9': specify one of default/ });
  t.strictSame(etcdFiles(), before, "etcd has no fence");
  t.strictSame(namesIn(at("kvd")), []);
});
