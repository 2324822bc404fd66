import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import {
  closeSync,
  existsSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  rmdirSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { present } from "../../../src/core/base/assert.ts";
import { onlyChildOf } from "../processes/only-child.ts";
import { isInstalled } from "../processes/processes.ts";
import { type Ended, endOf } from "../processes/programs.ts";
import { until } from "../until.ts";
import type { HostNetwork } from "./host-network.ts";

/** Mounts a root of its own over the common one, and boots it in the host's network and a control group of its own. */
const BOOT = `set -e
base=$1 own=$2 name=$3 groups=$4
shift 4
mount -t overlay overlay -o "lowerdir=$base,upperdir=$own/upper,workdir=$own/work" "$own/root"
for group in $groups; do
  mkdir -p "$group"
  case $group in
    */cpuset/*) for file in cpuset.cpus cpuset.mems; do cat "$group/../$file" > "$group/$file"; done ;;
    # By default, all processes of the machine together would get the time of one process of the host.
    */cpu[/,]*) echo 4096 > "$group/cpu.shares" ;;
  esac
  echo $$ > "$group/cgroup.procs"
done
exec systemd-nspawn --quiet --register=no --keep-unit --boot --console=pipe --network-namespace-path="/run/netns/$name" \\
  --hostname="$name" --machine="$name" --bind-ro="$own/hosts:/etc/hosts" -D "$own/root" "$@"`;

const ENVIRONMENT = {
  PATH: "/usr/sbin:/usr/bin:/sbin:/bin",
  HOME: "/root",
  TERM: "dumb",
  SYSTEMD_PAGER: "cat",
};

interface MachineOptions {
  /** The root that all machines begin with; it is not changed. */
  readonly base: string;
  /** Holds the files that this machine changes. It is kept while the machine is off. */
  readonly directory: string;
  /** Further options of systemd-nspawn. */
  readonly flags?: readonly string[];
  /** Lets it change the settings of its own network, and gives it a group in every controller of cgroup v1. */
  readonly runsContainers?: boolean;
}

/** A host with a systemd of its own. */
export class Machine {
  readonly name: string;
  readonly #network: HostNetwork;
  readonly #options: MachineOptions;
  #nspawn: ChildProcess | undefined;

  constructor(network: HostNetwork, name: string, options: MachineOptions) {
    this.name = name;
    this.#network = network;
    this.#options = options;
    for (const part of ["upper", "work", "root"])
      mkdirSync(join(options.directory, part), { recursive: true });
    this.learnNames();
  }

  /** The id of the machine's first process, as this host sees it. */
  get pid(): number {
    return present(this.#systemd(), `${this.name} is on`);
  }

  /** Updates the hosts file, which running programs read at each look-up. */
  learnNames(): void {
    writeFileSync(join(this.#options.directory, "hosts"), this.#network.names());
  }

  /** Resolves when services can be started. */
  async boot(): Promise<void> {
    const { base, directory, flags = [], runsContainers } = this.#options;
    const parents = [...systemdTrees(), ...(runsContainers ? ownControllerGroups() : [])];
    const groups = parents.map((parent) => join(parent, `kvd-hosts-${process.pid}-${this.name}`));
    const words = ["sh", "-c", BOOT, "boot", base, directory, this.name, groups.join(" "), ...flags];
    const [program = "", ...args] = this.#network.at("bridge", words);
    const env = { ...process.env, ...(runsContainers && { SYSTEMD_NSPAWN_API_VFS_WRITABLE: "network" }) };
    const console = openSync(join(directory, "console"), "a");
    this.#nspawn = spawn(program, args, { env, stdio: ["ignore", console, console] });
    closeSync(console);
    await until(`${this.name} has booted`, async () => {
      if (this.#nspawn?.exitCode !== null) throw new Error(readFileSync(join(directory, "console"), "utf8"));
      if (this.#systemd() === undefined) return false;
      const { stdout } = await this.#spawn(["systemctl", "is-system-running", "--wait"]);
      return /^(?:running|degraded)$/m.test(stdout) || sleep(200, false);
    });
  }

  /** Runs a command and returns its output. A failure rejects with that output. */
  async run(...words: readonly string[]): Promise<string> {
    const { status, stdout, stderr } = await this.#spawn(words);
    if (status === 0) return stdout;
    throw new Error(`${this.name}: ${words.join(" ")}: status ${status}: ${stderr}${stdout}`);
  }

  /** Types a command line at a terminal, in the directory with the packages, and answers yes if it asks. */
  type(line: string | undefined): Promise<string> {
    // apt discards what was typed before its question.
    const typing =
      'cd /mnt && while sleep 1; do echo y; done | script --quiet --return --command "$1" /dev/null';
    return this.run("bash", "-c", typing, "bash", present(line, "the manual has the command"));
  }

  /** Shuts the machine down cleanly, and keeps its files. */
  powerOff(): Promise<void> {
    return this.#end(() => this.run("systemctl", "--no-block", "poweroff"));
  }

  /** Ends all its processes at once, and keeps its files. */
  kill(): Promise<void> {
    return this.#end(async () => process.kill(present(this.#systemd(), `${this.name} is on`), "SIGKILL"));
  }

  /** The command that opens a shell on the machine. */
  shellLine(): string {
    return `nsenter --target ${this.#systemd()} --all env -i HOME=/root TERM=xterm bash -l`;
  }

  async #end(cause: () => Promise<unknown>): Promise<void> {
    const ended = once(present(this.#nspawn, `${this.name} is on`), "exit");
    await cause();
    await ended;
    const [program = "", ...args] = this.#network.at("bridge", [
      "umount",
      join(this.#options.directory, "root"),
    ]);
    spawnSync(program, args);
  }

  #spawn(words: readonly string[]): Promise<Ended> {
    const entering = ["--target", `${this.pid}`, "--all", "--", ...words];
    return endOf(
      spawn("nsenter", entering, { cwd: "/", env: ENVIRONMENT, stdio: ["ignore", "pipe", "pipe"] }),
    );
  }

  /** nsenter runs systemd-nspawn, which runs the machine's first process. */
  #systemd(): number | undefined {
    return onlyChildOf(onlyChildOf(this.#nspawn?.pid));
  }
}

/** Control groups remain after their processes have exited. This removes those of the machines that this process has booted. */
export function removeControlGroups(): void {
  for (const tree of [...systemdTrees(), ...ownControllerGroups()]) {
    const groups = existsSync(tree) ? readdirSync(tree) : [];
    for (const group of groups.filter((name) => name.startsWith(`kvd-hosts-${process.pid}-`)))
      removeGroups(join(tree, group));
  }
}

function systemdTrees(): readonly string[] {
  const trees = ["/sys/fs/cgroup/systemd", "/sys/fs/cgroup/unified", "/sys/fs/cgroup"];
  return trees.filter((tree) => existsSync(join(tree, "cgroup.procs")));
}

/** This process's groups in the controllers of cgroup v1. Machines go below them, and so stay within their limits. */
function ownControllerGroups(): readonly string[] {
  const lines = readFileSync("/proc/self/cgroup", "utf8").matchAll(/^\d+:([\w,]+):(.*)$/gm);
  return [...lines].map(([, controller = "", path = ""]) => join("/sys/fs/cgroup", controller, path));
}

function removeGroups(directory: string): void {
  for (const entry of readdirSync(directory, { withFileTypes: true }))
    if (entry.isDirectory()) removeGroups(join(directory, entry.name));
  rmdirSync(directory);
}

export function noBootReason(): string | false {
  const missing = ["systemd-nspawn", "debootstrap"].find((program) => !isInstalled(program));
  return missing !== undefined && `${missing} is missing: apt-get install systemd-container debootstrap`;
}
