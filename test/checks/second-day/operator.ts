import { strict as assert } from "node:assert";
import { spawn } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { present } from "../../../src/core/base/assert.ts";
import { InnerProgram } from "../../framework/machines/inner-program.ts";
import type { Site } from "../../framework/machines/site.ts";
import { type Ended, endOf } from "../../framework/processes/programs.ts";
import { REPOSITORY } from "../../framework/repository.ts";
import { until } from "../../framework/until.ts";

const HOST = "operator";
const PLAY = "ansible-playbook -i inventory.ini ansible/kvd.yaml";
const RUN_MS_MAX = 900_000;
const listing = (paths: string) => `find ${paths} -type f -printf '%p %C@\\n' 2> /dev/null | sort`;
/** First waits for any task that an interrupted run has left running. */
const STATE = `while pgrep -x sudo > /dev/null; do sleep 0.2; done
${listing("/etc/kvd /etc/default /var/cache/kvd* /var/lib/dpkg/status /tmp/ansible.*")}
systemctl show kvd --property=InvocationID,UnitFileState`;

export interface Release {
  /** The operator uses its programs. */
  readonly checkout: string;
  readonly deb: string;
}

/** The operator's own machine. It has Ansible, kvadm and the cluster's secrets, and reaches the site's machines by ssh. */
export class Operator {
  readonly site: Site;
  readonly directory: string;
  /** The release under test. */
  readonly current: Release;

  private constructor(site: Site, current: Release) {
    this.site = site;
    this.current = current;
    this.directory = join(site.directory, HOST);
  }

  /** Takes the role from the package, and gets an account with sudo on each machine. */
  static async arrive(site: Site, current: Release): Promise<Operator> {
    const operator = new Operator(site, current);
    site.network.add(HOST, "10.0.0.9");
    mkdirSync(operator.directory);
    operator.plan(["n1", "n2", "n3"]);
    const ssh = "-F none -i id -o UserKnownHostsFile=known -o StrictHostKeyChecking=accept-new";
    const sharing =
      "-o ControlMaster=auto -o ControlPersist=60 -o ControlPath=/run/ssh-%h -o ServerAliveInterval=10";
    const lessCpu = "[defaults]\ninternal_poll_interval = 0.02\nmodule_compression = ZIP_STORED";
    operator.write(
      "ansible.cfg",
      `${lessCpu}\n[ssh_connection]\npipelining = true\nssh_args = ${ssh} ${sharing}\n`,
    );
    const key =
      await operator.run(`dpkg-deb -x ${current.deb} unpacked; cp -r unpacked/usr/share/kvd/ansible .
ssh-keygen -q -t ed25519 -N '' -f id; cat id.pub`);
    const account = `useradd -m deploy; mkdir ~deploy/.ssh; echo '${key}' > ~deploy/.ssh/authorized_keys
echo 'deploy ALL=NOPASSWD: ALL' > /etc/sudoers.d/deploy`;
    for (const name of site.names) await site.run(name, account);
    return operator;
  }

  write(name: string, text: string): void {
    writeFileSync(join(this.directory, name), text);
  }

  /** Writes the inventory, and chooses the operator's programs. */
  plan(names: readonly string[], { checkout, deb } = this.current, ...variables: readonly string[]): void {
    const addressOf = (name: string): string => `10.0.0.${name.slice(1)}`;
    const hosts = names.map((name) => `${name} ansible_host=${addressOf(name)}`);
    const common = ["ansible_user=deploy", "ansible_become_user=root", `kvd_package=${deb}`, ...variables];
    // A local task that obeyed these would fail, because only the machines have that user.
    const all = ["[all:vars]", "ansible_become=true", "ansible_become_user=deploy"];
    this.write("inventory.ini", ["[kvd]", ...hosts, "[kvd:vars]", ...common, ...all, ""].join("\n"));
    this.write(
      "profile",
      `cd ${this.directory}; export HOME=$PWD PATH=${checkout}/bin:$PATH LC_ALL=C.UTF-8 KVD_TIMEOUT=20s
ACCESS="KVD_ENDPOINTS=${names.map((name) => `${addressOf(name)}:7400`)} KVD_KEY_FILE=prod/admin.key"\n`,
    );
  }

  entrance(): string {
    const shell = this.site.network.at(HOST, ["bash", "--rcfile", join(this.directory, "profile")]);
    return `${HOST}: ${shell.join(" ")}\nthere: ${PLAY}`;
  }

  /** Runs a script with the admin's key, and returns its output. A failure rejects with that output. */
  async run(script: string): Promise<string> {
    return outputOf(await this.#start(`export $ACCESS\n${script}`).ended);
  }

  /** Runs the role, and returns its changes as `HOST: TASK`. A failure rejects with Ansible's output. */
  async apply(flags = ""): Promise<readonly string[]> {
    const output = outputOf(await this.#start(`${PLAY} ${flags}`).ended);
    console.log(output.slice(output.indexOf("PLAY RECAP")).trim().replace(/\*+/, flags));
    return output.split("TASK [kvd : ").flatMap((section) => {
      const host = /^changed: \[(\w+)/m.exec(section)?.[1];
      return host === undefined ? [] : `${host}: ${section.split(/(?: \(preview\))?\]/)[0]}`;
    });
  }

  /** Like `apply` with --check, which must change nothing even if it fails. */
  preview(flags = ""): Promise<readonly string[]> {
    return this.expectUnchanged(() => this.apply(`--check --diff ${flags}`));
  }

  /** Like `apply`, after a preview that must list the same changes. */
  async play(flags = ""): Promise<readonly string[]> {
    const predicted = await this.preview(flags);
    const changes = await this.apply(flags);
    // The package itself starts a failed node.
    const isImplied = (change: string) =>
      change.endsWith("Start the node") && changes.includes(change.replace(/: .*/, ": Install the package"));
    assert.deepEqual(
      predicted.filter((change) => changes.includes(change) || !isImplied(change)),
      changes,
    );
    return changes;
  }

  /** Both the preview and the real run must fail for this reason. */
  async expectRefusal(reason: RegExp, flags = ""): Promise<void> {
    await assert.rejects(this.preview(flags), reason);
    await assert.rejects(this.apply(flags), reason);
  }

  /** `act` must leave the secrets, and each machine's packages, settings and node process, as they are. */
  async expectUnchanged<Result>(act: () => Promise<Result>): Promise<Result> {
    const { site } = this;
    const state = () =>
      Promise.all([this.run(listing("prod other")), ...site.names.map((name) => site.run(name, STATE))]);
    const before = await state();
    return act().finally(async () => assert.deepEqual(await state(), before));
  }

  /** Previews and starts the role, and kills it as soon as a script succeeds on a machine, or on the operator's. */
  async cutOff(instant: string, name: string, script: string): Promise<void> {
    assert.notDeepEqual(await this.preview(), []);
    const { pid, ended } = this.#start(PLAY);
    const waiting = `until ${script}; do sleep 0.05; done`;
    const reached = name === HOST ? this.run(waiting) : this.site.run(name, waiting);
    const early = await Promise.race([reached.then(() => undefined), ended]);
    assert.equal(early, undefined, `the run has ended before ${instant}: ${early?.stdout}${early?.stderr}`);
    process.kill(-pid, "SIGKILL");
    const task = (await ended).stdout.match(/^TASK .*\]/gm)?.at(-1);
    console.log(`cut off when ${instant}, in ${task}`);
  }

  /** A client writes during `act`. Rejects if one of its calls fails, or a write is lost or doubled. */
  async whileWriting(checkout: string, act: () => Promise<void>): Promise<void> {
    const program = `${REPOSITORY}/test/checks/systemd/steady-client.mjs ${checkout}/build/src/client/open.js`;
    const client = new InnerProgram(this.#words(`export $ACCESS; exec node ${program}`));
    try {
      await until("the client writes", async () => (await this.run("kvcli count steady/")) === "1\n");
      await act();
    } finally {
      client.signal("SIGTERM");
    }
    process.stdout.write(`the client: ${outputOf(await client.ended)}`);
  }

  #words(script: string): readonly string[] {
    return this.site.network.at(HOST, ["bash", "-ec", `. ${this.directory}/profile\n${script}`]);
  }

  #start(script: string): { readonly pid: number; readonly ended: Promise<Ended> } {
    // timeout also makes a process group, which ends with one signal.
    const words = [`${RUN_MS_MAX / 1000}`, ...this.#words(script)];
    const child = spawn("timeout", words, { stdio: ["ignore", "pipe", "pipe"] });
    return { pid: present(child.pid, "timeout has started"), ended: endOf(child) };
  }
}

function outputOf({ status, stdout, stderr }: Ended): string {
  if (status === 0) return stdout;
  throw new Error(`${HOST}: status ${status}: ${stdout}${stderr}`);
}
