import { strict as assert } from "node:assert";
import { cpSync } from "node:fs";
import { basename, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { stripVTControlCharacters } from "node:util";
import type { HostNetwork } from "../../bench/systems/host-network.ts";
import { present } from "../../src/core/base/assert.ts";
import { Machine } from "../hosts/machine.ts";

export const NAMES = ["n1", "n2", "n3"];
const WAIT_MS_MAX = 300_000;
const POLL_MS = 5_000;
/** Three machines share the processors of one, so a command gets more than its usual five seconds. */
const SHELL = "export KVD_TIMEOUT=60s; cd /mnt";
/** Fails for any warning, except those about speed, which depend on the load of the host. Prints all findings. */
const DOCTOR = `kvadm doctor > /tmp/findings || [ $? = 7 ]; grep '^[a-z]' /tmp/findings
! grep -E '^(warning|critical)' /tmp/findings | grep -qvE 'recent commits took|recently stalled'`;

interface SiteOptions {
  readonly base: string;
  readonly directory: string;
  /** Each machine gets these files in /mnt, where its commands run. */
  readonly packages: readonly string[];
}

/** The README's machines: n1 to n3, at 10.0.0.1 to 10.0.0.3 on a bridge of their own. */
export class Site {
  readonly #machines = new Map<string, Machine>();
  #writes = 0;

  constructor(network: HostNetwork, { base, directory, packages }: SiteOptions) {
    for (const [index, name] of NAMES.entries()) network.add(name, `10.0.0.${index + 1}`);
    for (const name of NAMES) {
      this.#machines.set(name, new Machine(network, name, { base, directory: join(directory, name) }));
      for (const path of packages) cpSync(path, join(directory, name, "upper/mnt", basename(path)));
    }
  }

  async boot(): Promise<void> {
    for (const machine of this.#machines.values()) await machine.boot();
  }

  async powerOff(): Promise<void> {
    for (const machine of this.#machines.values()) await machine.powerOff();
  }

  /** The commands that open a shell on each machine. */
  entrances(): string {
    const entrance = (name: string) =>
      `nsenter --target ${this.#machine(name).pid} --all env -i TERM=xterm HOME=/root bash -l`;
    return NAMES.map((name) => `${name}: ${entrance(name)}`).join("\n");
  }

  /** Runs a script as root, and returns its output. Rejects with that output if one of its commands fails. */
  run(name: string, script: string): Promise<string> {
    return this.#machine(name).run("bash", "-ec", `${SHELL}\n${script}`);
  }

  /** Types a line at a terminal of 80 columns, and prints and returns what stays on the screen. */
  async type(name: string, line: string): Promise<string> {
    console.log(`${name}# ${line}`);
    // A minimal system has no ssh.
    const [, file, number, folder] = /^scp (\S+) 10\.0\.0\.(\d):(\S+)$/.exec(line) ?? [];
    if (file !== undefined) {
      this.copy(name, `/mnt/${file}`, `n${number}`, `${folder}/${file}`);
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
    const rootOf = (name: string): string => `/proc/${this.#machine(name).pid}/root`;
    cpSync(join(rootOf(from), path), join(rootOf(to), target), { recursive: true });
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
    await this.eventually("n1", `test "$(kvadm member ls | grep -c ' voter ')" = ${names.length}`);
    const key = `written/${++this.#writes}/`;
    await this.run("n1", `kvcli set ${key} yes`);
    for (const name of names) {
      assert.equal(await this.run(name, "apt-get -qq check; dpkg --audit"), "");
      await this.eventually(name, backupHas(key));
    }
    process.stdout.write(await this.eventually("n1", DOCTOR));
  }

  async journals(): Promise<string> {
    const journal = async (name: string) => this.run(name, "journalctl -n 30 -u kvd -u kvd-backup");
    return (await Promise.all(NAMES.map((name) => journal(name).catch(String)))).join("\n");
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
