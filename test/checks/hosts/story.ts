import { strict as assert } from "node:assert";
import { copyFileSync, mkdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { present } from "../../../src/core/base/assert.ts";
import type { HostNetwork } from "../../framework/machines/host-network.ts";
import { Machine } from "../../framework/machines/machine.ts";
import { INSTALL_LIBATOMIC } from "../../framework/machines/on-site.ts";
import { statementsOf } from "../../framework/machines/statements.ts";
import { until } from "../../framework/until.ts";
import { Capture } from "./capture.ts";

const KEY = "accounts/zanzibar";
const VALUE = "worth-a-million-doubloons";
const IN_CLEAR = "no-secret-at-all";
const INITIAL_MEMBERS = ["n1", "n2", "n3"];
const ADMIN_KEY = "/root/prod/admin.key";
/** Makes one change a second until it is stopped or a change fails. Prints the number of acknowledged ones. */
const STEADY = `set -o pipefail
until [ -e /tmp/enough ]; do echo "incr steady"; sleep 1; done | kvcli --timeout 60s | wc -l`;

const step = (what: string): void => console.log(`== ${what}`);

/** The commands of the blocks under a heading of the manual, as they stand there. */
function documented(heading: string): readonly string[] {
  const [, section = ""] =
    new RegExp(`^#+ ${heading}\n(.*?)^#+ `, "ms").exec(readFileSync("docs/guides/upgrade.md", "utf8")) ?? [];
  return statementsOf(section).flatMap(({ kind, text }) => (kind === "block" ? [text] : []));
}

export interface StoryOptions {
  readonly directory: string;
  /** The Debian root that all machines begin with. */
  readonly base: string;
  /** The package, a file. */
  readonly deb: string;
  /** That of the last release. With it, the story begins with an upgrade. */
  readonly oldDeb: string | undefined;
}

/** Years of operating three machines, step by step as in docs/guides. */
export class Story {
  readonly #network: HostNetwork;
  readonly #options: StoryOptions;
  readonly #machines = new Map<string, Machine>();
  readonly #desk: Machine;
  /** Bytes that must not cross the bridge unencrypted. */
  readonly #hidden = new Set<Buffer>([Buffer.from(KEY), Buffer.from(VALUE)]);
  /** The package that a new machine gets. */
  #deb: string;

  constructor(network: HostNetwork, options: StoryOptions) {
    this.#network = network;
    this.#options = options;
    this.#deb = options.oldDeb ?? options.deb;
    this.#desk = this.#plug("desk", "10.77.0.9");
  }

  /** Runs the story, and throws at the first deviation. */
  async tell(): Promise<void> {
    await this.#boot(this.#desk);
    const capture = await Capture.start(this.#network, join(this.#options.directory, "capture"));
    await this.#found();
    await this.#desk.run("bash", "-c", `echo ${IN_CLEAR} > /dev/udp/n1/9`);
    const steady = this.#desk.run("bash", "-c", STEADY);
    await Promise.race([steady, this.#live()]);
    await this.#desk.run("touch", "/tmp/enough");
    const [count, stored] = [(await steady).trim(), await this.#kvcli("get", "-o", "raw", "steady")];
    if (count !== stored) throw new Error(`${count} changes were acknowledged, and ${stored} are stored`);
    await this.#moveAll();
    await this.#checkCapture(await capture.stop());
  }

  async #found(): Promise<void> {
    step("three machines boot, get the package and a file each, and start");
    for (const [index, name] of INITIAL_MEMBERS.entries())
      await this.#boot(this.#plug(name, `10.77.0.${index + 1}`));
    const members = INITIAL_MEMBERS.map((name) => `${name}=${name}`);
    await this.#desk.run("kvadm", "cluster", "new", ...members, "--out", "/root/prod");
    await Promise.all(INITIAL_MEMBERS.map((name) => this.#start(name, `/root/prod/${name}.node`)));
    await this.#kvadm("context", "add", "prod", "-E", "n1,n2,n3", "--key-file", ADMIN_KEY);
    await this.#kvadm("context", "use", "prod");
    await this.#kvcli("put", KEY, VALUE);
    for (const name of INITIAL_MEMBERS) await this.#isReady(name);
  }

  async #upgrade(): Promise<void> {
    const [save, install, status] = documented("Upgrade");
    const [downgrade] = documented("Downgrade");
    const [finish] = documented("Finish");
    const installOn = async (names: readonly string[], command: string | undefined): Promise<void> => {
      for (const name of names) {
        await this.#machine(name).type(command);
        await this.#isReady(name);
      }
      await this.#kvadm("check");
    };

    step("one machine is upgraded, and goes back");
    await this.#desk.type(save);
    await installOn(["n1"], install);
    await installOn(["n1"], downgrade);

    step("all are upgraded, and go back, one of them by a snapshot");
    await installOn(INITIAL_MEMBERS, install);
    await this.#machine("n3").run("systemctl", "stop", "kvd");
    await this.#kvcli("put", "missed", "by n3");
    await isDone(this.#kvadm("compact"));
    await this.#machine("n3").type(downgrade);
    await this.#machine("n3").run("systemctl", "start", "kvd");
    await this.#isReady("n3");
    await installOn(["n2", "n1"], downgrade);
    for (const name of INITIAL_MEMBERS)
      await this.#machine(name).run("kvadm", "backup", "verify", "/var/backups/kvd");

    step("all are upgraded again, and the upgrade is finished");
    await installOn(INITIAL_MEMBERS, install);
    await this.#desk.type(install);
    this.#deb = this.#options.deb;
    // A release that keeps the cluster version has nothing to finish, and the way back stays open.
    if (!(await this.#desk.type(status)).includes("kvadm upgrade finish")) {
      await this.#desk.type(finish);
      await installOn(["n1"], downgrade);
      return installOn(["n1"], install);
    }
    assert.match(await this.#desk.type(finish), /is finished/);

    step("the old package refuses the directory, and the new one takes it again");
    await this.#machine("n1").type(downgrade);
    assert.match(
      await this.#machine("n1").run("journalctl", "-u", "kvd"),
      /has data format \d+, (this kvd knows|but this kvd supports)/,
    );
    await this.#machine("n1").type(install);
    await this.#machine("n1").run("systemctl", "start", "kvd");
    await this.#isReady("n1");
  }

  /** Runs these steps under the load of a client that must see no failure. */
  async #live(): Promise<void> {
    if (this.#options.oldDeb !== undefined) await this.#upgrade();

    step("the leader is killed, and systemd starts it again");
    const leader = (await this.#kvadm("leader", "-o", "value")).trim();
    await this.#machine(leader).run("systemctl", "kill", "--signal=KILL", "kvd");
    await this.#kvcli("put", "after", "the leader was killed");
    await this.#isReady(leader);

    step("a cable is pulled, and put back");
    this.#network.unplug("n3");
    await this.#kvcli("put", "during", "a cable is out");
    this.#network.plugIn("n3");
    await this.#isReady("n3");

    step("a fourth machine joins");
    await this.#boot(this.#plug("n4", "10.77.0.4"));
    await this.#kvadm("member", "add", "n4", "n4", "--file", "/root/n4.node");
    await this.#start("n4", "/root/n4.node");
    await this.#votes("n4");

    step("a fifth takes the place of the third");
    await this.#boot(this.#plug("n5", "10.77.0.5"));
    const replace = ["member", "replace", "n3", "n5", "n5", "--file", "/root/n5.node"];
    const isWritten = () => isDone(this.#desk.run("test", "-s", "/root/n5.node"));
    await Promise.all([
      this.#desk.run("kvadm", ...replace, "--wait", "--timeout", "5m"),
      until("the file of n5 is written", isWritten).then(() => this.#start("n5", "/root/n5.node")),
    ]);
    const third = this.#machine("n3");
    await until("n3 has ended for good", () =>
      isDone(third.run("sh", "-c", "systemctl show kvd --property=ExecMainStatus --value | grep -qx 11")),
    );
    await third.powerOff();
    this.#machines.delete("n3");

    step("keys of the cluster, of a node and of a principal are exchanged");
    await this.#noteSecrets();
    await this.#kvadm("cluster", "rotate-key");
    await this.#kvadm("member", "rotate-key", "n1");
    await this.#kvadm("key", "rotate", "admin", "--grace", "1m", "--out", ADMIN_KEY);
    await this.#machine("n1").run("systemctl", "restart", "kvd");
    await this.#isReady("n1");
  }

  async #moveAll(): Promise<void> {
    step("all reboot, with other addresses");
    const machines = [...this.#machines.values()];
    for (const machine of machines) await machine.powerOff();
    for (const [index, { name }] of machines.entries()) this.#network.move(name, `10.77.0.${index + 11}`);
    this.#learnNames();
    for (const machine of machines) await machine.boot();
    for (const { name } of machines) await this.#isReady(name);
    if ((await this.#kvcli("get", "-o", "raw", KEY)) !== VALUE) throw new Error("a value is lost");
  }

  async #checkCapture(frames: Buffer): Promise<void> {
    await this.#noteSecrets();
    if (!frames.includes(IN_CLEAR)) throw new Error("the capture lacks what was sent in the clear");
    for (const hidden of this.#hidden)
      if (frames.includes(hidden))
        throw new Error("a key, a value or a secret crossed the bridge in the clear");
    console.log(`${frames.length} bytes crossed the bridge, and none of ${this.#hidden.size} secrets`);
  }

  /** The keys of every node and of the admin, as they are now. */
  async #noteSecrets(): Promise<void> {
    for (const machine of this.#machines.values()) {
      const keys = (await machine.run("cat", "/var/lib/kvd/main/keys")).match(/\b[0-9a-f]{64}\b/g) ?? [];
      if (keys.length < 2) throw new Error(`${machine.name} has no keys`);
      for (const key of keys) this.#hidden.add(Buffer.from(key, "hex"));
    }
    const [, token = ""] = (await this.#desk.run("cat", ADMIN_KEY)).trim().split(".");
    this.#hidden.add(Buffer.from(token)).add(Buffer.from(token, "base64url"));
  }

  #plug(name: string, address: string): Machine {
    const { base, directory } = this.#options;
    this.#network.add(name, address);
    const machine = new Machine(this.#network, name, { base, directory: join(directory, name) });
    if (name !== "desk") this.#machines.set(name, machine);
    return machine;
  }

  /** Boots the machine for the first time, and installs the package. */
  async #boot(machine: Machine): Promise<void> {
    this.#learnNames();
    const shelf = join(this.#options.directory, machine.name, "upper", "mnt");
    mkdirSync(shelf);
    for (const deb of [this.#deb, this.#options.deb]) copyFileSync(deb, join(shelf, basename(deb)));
    await machine.boot();
    if (this.#options.oldDeb !== undefined) await machine.run("sh", "-c", INSTALL_LIBATOMIC);
    await machine.run("dpkg", "-i", join("/mnt", basename(this.#deb)));
  }

  #learnNames(): void {
    for (const machine of [this.#desk, ...this.#machines.values()]) machine.learnNames();
  }

  /** Copies the node file from the operator's host to the machine, and starts a node from it. */
  async #start(name: string, path: string): Promise<void> {
    const machine = this.#machine(name);
    const file = await this.#desk.run("cat", path);
    await machine.run("sh", "-c", `umask 077; printf '%s' "$1" > /etc/kvd/${name}.node`, "sh", file);
    await machine.run("systemctl", "enable", "--now", "kvd");
  }

  #machine(name: string): Machine {
    return present(this.#machines.get(name), `there is a machine ${name}`);
  }

  #kvcli(...words: readonly string[]): Promise<string> {
    return this.#desk.run("kvcli", "--timeout", "60s", ...words);
  }

  #kvadm(...words: readonly string[]): Promise<string> {
    return this.#desk.run("kvadm", "--timeout", "60s", ...words);
  }

  async #isReady(name: string): Promise<void> {
    await until(`${name} keeps up`, () => isDone(this.#kvadm("is-ready", name, "-q")));
  }

  async #votes(name: string): Promise<void> {
    const isVoter = `kvadm --timeout 60s member ls | grep -q '^${name} .* voter '`;
    await until(`${name} votes`, () => isDone(this.#desk.run("sh", "-c", isVoter)));
  }
}

/** Whether a command succeeded. Pauses after a failure, because rapid retries would slow down the awaited work. */
function isDone(command: Promise<unknown>): Promise<boolean> {
  return command.then(
    () => true,
    () => sleep(1_000, false),
  );
}
