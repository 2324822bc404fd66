// What the package, systemd and the reader do between the manual's commands.

import { strict as assert } from "node:assert";
import { writeFileSync } from "node:fs";
import { until } from "../until.ts";
import type { Host } from "./host.ts";

const START = "kvd start --config /etc/kvd/n1.yaml";
export const INITIAL_MEMBERS = ["n1", "n2", "n3"];

/** The commands that name a machine's data directory run on n1. */
const directoryOf = (name: string): string => `/var/lib/kvd/${name === "n1" ? "main" : name}`;

/** Writes the settings of an encrypted node, with `http` as further lines of that section. */
function configure(host: Host, name: string, http = ""): void {
  const number = name.slice(1);
  const listen = `listen: 127.0.0.1:740${number}\nhttp:\n  listen: 127.0.0.1:748${number}\n`;
  writeFileSync(
    host.here(`/etc/kvd/${name}.yaml`),
    host.here(`data_dir: ${directoryOf(name)}\n${listen}${http}`),
  );
}

function start(host: Host, name: string): void {
  host.start(name, START.replace("n1", name));
}

/** What the package does at the first start of a machine that has been given a node file. */
async function install(host: Host, name: string, file: string): Promise<void> {
  await done(host, `mkdir -p /etc/kvd /var/lib/kvd && kvd init ${file} --data-dir ${directoryOf(name)}`);
  configure(host, name);
  start(host, name);
}

export async function installInitialMembers(host: Host): Promise<void> {
  for (const name of INITIAL_MEMBERS) await install(host, name, `prod/${name}.node`);
}

/** Installs the file that `kvadm member add` has written, in place of the machine's old directory. */
export function joins(name: string) {
  return async (host: Host): Promise<void> => {
    await done(host, `rm -rf ${directoryOf(name)}`);
    await install(host, name, `${name}.node`);
    await votes(host, name);
  };
}

/** Loses the disk of n1, and runs the document's command with a shorter wait. */
export async function rejoinFirst(host: Host, command: string): Promise<void> {
  await host.stop("n1");
  await done(host, `rm -r ${directoryOf("n1")}`);
  await done(host, `${command} --lost-after 1ms`);
  start(host, "n1");
  await votes(host, "n1");
}

async function votes(host: Host, name: string): Promise<void> {
  await ready(host, name);
  const isVoter = new RegExp(`^${name} .* voter `, "m");
  await until(`${name} votes`, async () => isVoter.test((await host.run("kvadm member ls")).stdout));
}

/** The principal `late` is newer than the full copy. Its certificate must work after the restore. */
export async function backUpAndStop(host: Host): Promise<void> {
  await done(host, "mkdir -p /srv/kvd");
  await done(host, "kvadm backup run --to /srv/kvd");
  await done(host, "kvadm key create --id late --role read-only --out late.key --cert late.pem");
  await done(host, "kvadm backup run --to /srv/kvd");
  await stopAll(host);
}

/** Restores the other two machines like the first, and starts all three. */
export async function restoreOthers(host: Host): Promise<void> {
  for (const name of ["n2", "n3"]) {
    const directory = directoryOf(name);
    await done(host, `rm -r ${directory}`);
    await done(
      host,
      `kvadm snapshot restore kvd.snap --node-file restored/${name}.node --data-dir ${directory}`,
    );
  }
  for (const name of INITIAL_MEMBERS) start(host, name);
}

/** Writes the settings of the plain nodes. The document's loop cannot, because this host has other ports. */
export async function configurePlain(host: Host): Promise<void> {
  for (const name of INITIAL_MEMBERS) {
    const settings = `data_dir: /var/lib/kvd/${name}\nsecurity: plain\nhttp:\n  listen: 127.0.0.1:748${name.slice(1)}\n`;
    writeFileSync(host.here(`/etc/kvd/${name}.yaml`), host.here(settings));
  }
}

/** Creates and starts the plain nodes, as the user who runs the test. */
export async function startPlain(host: Host): Promise<void> {
  for (const name of INITIAL_MEMBERS) {
    await done(
      host,
      `kvd init --cluster /etc/kvd/cluster.yaml --node ${name} --config /etc/kvd/${name}.yaml`,
    );
    start(host, name);
  }
}

/** Runs a command that is not in the document. */
export async function done(host: Host, text: string): Promise<void> {
  const { status, stderr } = await host.run(text);
  assert.equal(status, 0, `${text}: ${stderr}`);
}

/** Waits until the nodes are ready, like the document's shell loop. */
export async function ready(host: Host, ...names: readonly string[]): Promise<void> {
  for (const name of names)
    await until(`${name} is ready`, async () => (await host.run(`kvadm is-ready ${name} -q`)).status === 0);
}

/** `systemctl restart kvd` on the host of n2. */
export async function restartSecond(host: Host): Promise<void> {
  await host.stop("n2");
  start(host, "n2");
}

export async function stopAll(host: Host): Promise<void> {
  for (const name of INITIAL_MEMBERS) await host.stop(name);
}

/** Makes n1 serve HTTPS with the certificate from its node file. On loopback it has to be told to. */
export async function secure(host: Host): Promise<void> {
  const file = `${directoryOf("n1")}/tls.pem`;
  configure(host, "n1", `  tls:\n    cert: ${file}\n    key: ${file}\n`);
  await host.stop("n1");
  start(host, "n1");
  await ready(host, "n1");
}

/** Checks that a removed member exits with the documented status. */
export function endsRemoved(name: string) {
  return async (host: Host): Promise<void> => {
    assert.equal(await host.ended(name), 11, `${name} was removed`);
  };
}
