import { strict as assert } from "node:assert";
import { execFileSync } from "node:child_process";
import { cpSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { stripVTControlCharacters } from "node:util";
import { present } from "../../../src/core/base/assert.ts";
import type { HostNetwork } from "./host-network.ts";
import { Machine } from "./machine.ts";

export const NAMES = ["n1", "n2", "n3"];
const WAIT_MS_MAX = 300_000;
const POLL_MS = 5_000;
/** Three machines share the processors of one, so a command gets more than its usual five seconds. */
const SHELL = "export KVD_TIMEOUT=60s; cd /mnt";
/** Fails for any warning, except those about speed, which depend on the load of the host. Prints all findings. */
const DOCTOR = `kvadm doctor > /tmp/findings || [ $? = 7 ]; grep '^[a-z]' /tmp/findings
! grep -E '^(warning|critical)' /tmp/findings | grep -qvE 'recent commits took|recently stalled'`;

export interface SiteOptions {
  readonly base: string;
  readonly directory: string;
  /** Each machine gets these files in /mnt, where its commands run. */
  readonly packages: readonly string[];
  readonly names: readonly string[];
  /** Each machine gets a new ext4 file system at /disks/NAME for each of these names. */
  readonly disks?: readonly string[];
}

/** The README's machines, at 10.0.0.1 and the following addresses on a bridge of their own. */
export class Site {
  readonly network: HostNetwork;
  readonly directory: string;
  readonly names: readonly string[];
  readonly #machines = new Map<string, Machine>();
  readonly #options: SiteOptions;
  #writes = 0;

  constructor(network: HostNetwork, options: SiteOptions) {
    const { directory, names, disks = [] } = options;
    this.network = network;
    this.directory = directory;
    this.names = names;
    this.#options = options;
    for (const [index, name] of names.entries()) network.add(name, `10.0.0.${index + 1}`);
    for (const name of names) {
      const flags = disks.map((disk) => `--bind=${this.#newDisk(`${name}-${disk}`)}:/disks/${disk}`);
      this.#addMachine(name, flags);
    }
  }

  async boot(): Promise<void> {
    for (const machine of this.#machines.values()) await machine.boot();
  }

  async powerOff(): Promise<void> {
    for (const machine of this.#machines.values()) await machine.powerOff();
  }

  /** Ends all processes of a machine at once, and boots it again. */
  async cutPower(name: string): Promise<void> {
    await this.#machine(name).kill();
    await this.#machine(name).boot();
  }

  /** Destroys all machines without a shutdown, and boots stock ones at their addresses. These have no extra disks. */
  async replaceMachines(): Promise<void> {
    await Promise.all(this.names.map((name) => this.#machine(name).kill()));
    for (const name of this.names) {
      rmSync(join(this.directory, name), { recursive: true });
      this.#addMachine(name, []);
    }
    await this.boot();
  }

  /** The commands that open a shell on each machine. */
  entrances(): string {
    const entrance = (name: string) =>
      `nsenter --target ${this.#machine(name).pid} --all env -i TERM=xterm HOME=/root bash -l`;
    return this.names.map((name) => `${name}: ${entrance(name)}`).join("\n");
  }

  /** Runs a script as root, and returns its output. Rejects with that output if one of its commands fails. */
  run(name: string, script: string): Promise<string> {
    return this.#machine(name).run("bash", "-ec", `${SHELL}\n${script}`);
  }

  /** Types a line at a terminal of 80 columns, and prints and returns what stays on the screen. */
  async type(name: string, line: string): Promise<string> {
    console.log(`${name}# ${line}`);
    // A minimal system has no ssh.
    const [, file, number, directory] = /^scp (\S+) 10\.0\.0\.(\d):(\S+)$/.exec(line) ?? [];
    if (file !== undefined) {
      this.copy(name, `/mnt/${file}`, `n${number}`, `${directory}/${file}`);
      return "";
    }
    const typed = `${SHELL}; export TERM=xterm; stty cols 80 rows 50; ${line}`;
    const raw = await this.#machine(name).run(
      "script",
      "--quiet",
      "--return",
      "--command",
      typed,
      "/dev/null",
    );
    const screen = stripVTControlCharacters(raw)
      .replace(/\r+\n/g, "\n")
      .replace(/[^\n]*\r/g, "");
    process.stdout.write(screen);
    return screen;
  }

  copy(from: string, path: string, to: string, target = path): void {
    cpSync(join(this.rootOf(from), path), join(this.rootOf(to), target), { recursive: true });
  }

  /** Where this host sees the files of a running machine. */
  rootOf(name: string): string {
    return `/proc/${this.#machine(name).pid}/root`;
  }

  /** Repeats a script until it succeeds. After five minutes it rejects with the last failure. */
  async eventually(name: string, script: string): Promise<string> {
    const untilMs = performance.now() + WAIT_MS_MAX;
    for (; ; await sleep(POLL_MS)) {
      try {
        return await this.run(name, script);
      } catch (error) {
        if (performance.now() > untilMs) throw error;
      }
    }
  }

  /** These machines are the voters, apt and doctor have no complaint, and each machine's backup saves a new write. */
  async expectSound(names: readonly string[]): Promise<void> {
    const [first = ""] = names;
    await this.eventually(first, `test "$(kvadm member ls | grep -c ' voter ')" = ${names.length}`);
    const key = `written/${++this.#writes}/`;
    await this.run(first, `kvcli set ${key} yes`);
    for (const name of names) {
      assert.equal(await this.run(name, "apt-get -qq check; dpkg --audit"), "");
      await this.eventually(name, backupHas(key));
    }
    process.stdout.write(await this.eventually(first, DOCTOR));
  }

  async journals(): Promise<string> {
    const journal = async (name: string) => this.run(name, "journalctl -n 30 -u kvd -u kvd-backup");
    return (await Promise.all(this.names.map((name) => journal(name).catch(String)))).join("\n");
  }

  #addMachine(name: string, flags: readonly string[]): void {
    const { base, packages } = this.#options;
    const directory = join(this.directory, name);
    this.#machines.set(name, new Machine(this.network, name, { base, directory, flags }));
    for (const path of packages) cpSync(path, join(directory, "upper/mnt", basename(path)));
  }

  /** Returns the mount point. The mount and its loop device end with the network's namespaces. */
  #newDisk(name: string): string {
    const path = join(this.directory, name);
    const script = 'mkdir "$0"; truncate -s 8G "$0.img"; mkfs.ext4 -q "$0.img"; mount -o loop "$0.img" "$0"';
    const [program = "", ...args] = this.network.at("bridge", ["sh", "-ec", script, path]);
    execFileSync(program, args);
    return path;
  }

  #machine(name: string): Machine {
    return present(this.#machines.get(name), `there is a machine ${name}`);
  }
}

/** A script that succeeds if a restore of the machine's backup has the key. The first grep saves needless restores. */
function backupHas(key: string): string {
  return `BACKUP_DIR=/var/backups/kvd; . /etc/default/kvd-backup; grep -rqaF ${key} $BACKUP_DIR
rm -f /tmp/latest.snap; kvadm backup restore $BACKUP_DIR --out /tmp/latest.snap; grep -qaF ${key} /tmp/latest.snap`;
}
