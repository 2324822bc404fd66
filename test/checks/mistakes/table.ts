// Operator mistakes from the troubleshooting guides and from etcd's issue tracker, each with the fix that the manual gives.

import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Authority } from "../../../src/system/certificates/authority.ts";
import { hostOf } from "../../framework/machines/network.ts";
import { endChild, outputOf, startChild } from "../../framework/processes/processes.ts";
import { until } from "../../framework/until.ts";
import type { Interface } from "./clients.ts";
import { restartToFix, startAll } from "./rolling-restart.ts";
import { type Machine, PORTS, type Site } from "./site.ts";

type Action = (site: Site, machines: readonly Machine[]) => Promise<unknown>;

export interface Mistake {
  readonly make: Action;
  /**
   * `outage`: some client fails at once. `risk`: all reads are served, but kvd must warn. `hidden`: a running node cannot
   * know, so only a restart shows it.
   */
  readonly effect: "outage" | "risk" | "hidden";
  /** An interface that the node no longer offers to remote clients after a restart, because its configuration says so. */
  readonly withdraws?: Interface;
  readonly fix: Action;
  /** Whether the cluster differs from a new one after the fix. */
  readonly leavesTraces?: boolean;
}

const each =
  (act: (machine: Machine, site: Site) => unknown): Action =>
  (site, machines) =>
    Promise.all(machines.map((machine) => act(machine, site)));

const inOrder =
  (...actions: readonly Action[]): Action =>
  async (site, machines) => {
    for (const action of actions) await action(site, machines);
  };

/** Runs a script for each machine, in its data directory's parent. */
const onDisk = (script: string): Action => each(({ disk }, site) => site.shell(`cd ${disk}; ${script}`));
const ip = (words: (machine: Machine, site: Site) => readonly string[]): Action =>
  each(async (machine, site) => {
    for (const line of words(machine, site)) await outputOf(machine.on(["ip", ...line.split(" ")]));
  });
const configure = (changes?: object): Action => each((machine) => machine.configure(changes));
const reconfigure = inOrder(configure(), restartToFix);
const namesOf = (machines: readonly Machine[]): string => machines.map(({ name }) => name).join(" ");
const renew =
  (flags = ""): Action =>
  (site, machines) =>
    site.must(`kvadm cert renew ${namesOf(machines)} ${flags}`.trim());

const install = (issue: (ca: Authority, machine: Machine) => Promise<string>): Action =>
  each(async (machine, { secrets }) =>
    writeFileSync(machine.pem, await issue(Authority.read(secrets), machine)),
  );

const toPeers = (command: string) => (machine: Machine, site: Site) =>
  site.machines
    .filter((one) => one !== machine)
    .map(({ address }) => `route ${command} blackhole ${address}`);

const intruders = new Map<Machine, ChildProcess>();

/** A failed start releases the port, so the other program can only have taken it during a restart. */
async function occupyEtcdPort(machine: Machine): Promise<void> {
  await machine.stop();
  const script = `net.createServer((socket) => socket.destroy()).listen(${PORTS.etcd}, console.log)`;
  const intruder = startChild(machine.on([process.execPath, "-e", script]), { stdio: "pipe" });
  intruders.set(machine, intruder);
  if (intruder.stdout !== null) await once(intruder.stdout, "data");
  await machine.start();
}

/** Replaces the member, or restores the cluster if no majority has its files. */
const replaceOrRestore: Action = async (site, machines) => {
  const [{ name, address }] = machines as [Machine];
  const isMinority = machines.length === 1;
  if (!isMinority) await site.must(`kvadm snapshot save ${site.directory}/now.snap`);
  else if (machines[0]?.isRunning) await site.must(`kvadm ok-to-stop ${name} --wait 60s`);
  await inOrder(
    each((machine) => machine.stop()),
    onDisk("rm -rf main"),
  )(site, machines);
  if (isMinority) {
    await site.shell(`kvadm member remove ${name}; kvadm member add ${name} ${address}`);
    await site.shell(`kvd init ${name}.node --data-dir ${name}/main`);
  } else {
    await site.shell(`kvadm cluster new ${site.members} --replaces prod --out restored`);
    site.secrets = join(site.directory, "restored");
    for (const one of machines)
      await site.shell(
        `kvadm snapshot restore now.snap --node-file restored/${one.name}.node --data-dir ${one.data}`,
      );
  }
};

async function fillQuota(site: Site, machines: readonly Machine[]): Promise<void> {
  await inOrder(configure({ disk: { quota: "8MiB" } }), restartToFix)(site, machines);
  let count = 0;
  await until("the quota is used up", async () => {
    await site.run(`kvcli set filler/${count++} ${"x".repeat(500_000)}`);
    return (await site.run("kvadm status -o json")).stdout.includes("quota_full");
  });
}

export const MISTAKES: Readonly<Record<string, Mistake>> = {
  "unreadable-key": {
    make: onDisk("chmod 0 main/tls.pem"),
    effect: "risk",
    fix: onDisk("chmod 600 main/tls.pem"),
  },
  "world-readable-key": {
    make: onDisk("chmod 644 main/tls.pem"),
    effect: "risk",
    fix: onDisk("chmod o= main/tls.pem"),
  },
  "deleted-certificate": { make: onDisk("rm main/tls.pem"), effect: "risk", fix: renew("--valid 730d") },
  "truncated-certificate": { make: onDisk("truncate -s 500 main/tls.pem"), effect: "risk", fix: renew() },
  "mismatched-key": {
    make: install(async (ca, { name, address, pem }) => {
      const [key] = (await ca.forNode(name, [address])).split(/(?=-----BEGIN CERTIFICATE)/);
      return readFileSync(pem, "utf8").replace(/^[\s\S]*?(?=-----BEGIN CERTIFICATE)/, key ?? "");
    }),
    effect: "risk",
    fix: renew(),
  },
  // Without the flag, the new certificate would keep the short lifetime.
  "expired-certificate": { make: renew("--valid 10s"), effect: "outage", fix: renew("--valid 365d") },
  "issuer-clock-ahead": {
    make: (site, machines) => site.shell(`faketime -m -f +3d kvadm cert renew ${namesOf(machines)}`),
    effect: "outage",
    fix: renew(),
  },
  "certificate-of-another-host": {
    make: install((ca) => ca.forNode("n4", [hostOf(3)])),
    effect: "outage",
    fix: renew(),
  },
  "client-certificate-as-server": {
    make: install(async (ca) => `${await ca.forClient("web", "0")}${ca.certificate}`),
    effect: "outage",
    fix: renew(),
  },
  "missing-client-ca": {
    make: configure({ tls: { ca: "/nonexistent/ca.crt" } }),
    effect: "hidden",
    fix: reconfigure,
  },
  "missing-revocation-list": {
    make: configure({ tls: { crl: "/nonexistent/clients.crl" } }),
    effect: "hidden",
    fix: reconfigure,
  },
  "misspelled-setting": { make: configure({ electon_timeout: "2s" }), effect: "hidden", fix: reconfigure },
  "etcd-on-loopback": {
    make: configure({
      etcd: { listen: `127.0.0.1:${PORTS.etcd}`, metrics_listen: `0.0.0.0:${PORTS.probes}` },
    }),
    effect: "hidden",
    withdraws: "etcd",
    fix: reconfigure,
  },
  "etcd-port-taken": {
    make: each(occupyEtcdPort),
    effect: "outage",
    fix: each((machine) => endChild(intruders.get(machine) as ChildProcess)),
  },
  "deleted-log": { make: onDisk("rm main/log/*"), effect: "risk", fix: replaceOrRestore, leavesTraces: true },
  "deleted-keys": {
    make: onDisk("cp -p main/keys saved; rm main/keys"),
    effect: "risk",
    fix: onDisk("cp -p saved main/keys"),
  },
  "moved-data-directory": { make: onDisk("mv main moved"), effect: "risk", fix: onDisk("mv moved main") },
  "inaccessible-data-directory": {
    make: onDisk("chmod 0 main"),
    effect: "risk",
    fix: onDisk("chmod 700 main"),
  },
  "small-quota": { make: fillQuota, effect: "risk", fix: reconfigure, leavesTraces: true },
  "full-disk": { make: onDisk("! cat /dev/zero > filler"), effect: "outage", fix: onDisk("rm filler") },
  "blocked-peers": { make: ip(toPeers("add")), effect: "outage", fix: ip(toPeers("del")) },
  "left-stopped": { make: each((machine) => machine.stop()), effect: "outage", fix: startAll },
};
