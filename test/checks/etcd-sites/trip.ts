import assert from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { HostNetwork } from "../../framework/machines/host-network.ts";
import { InnerProgram } from "../../framework/machines/inner-program.ts";
import type { Machine } from "../../framework/machines/machine.ts";
import { until } from "../../framework/until.ts";

export const ADDRESSES = { n1: "10.0.0.1", n2: "10.0.0.2" } as const;
export type Host = keyof typeof ADDRESSES;

/** A site of etcd. Its commands are shell scripts, which run as root on each of its hosts. */
export interface Site {
  readonly hosts: readonly Host[];
  install(host: Host): string;
  readonly start: string;
  readonly stop: string;
  /** Where the clients go on n1. All of them are tried at the first. */
  readonly urls: readonly string[];
  readonly hasUsers: boolean;
  /** The words after `kvadm migrate plan`. */
  readonly plan: string;
  /** `wait` stops etcd when the command says so. `stop` does so at once, without a rehearsal. */
  readonly order: "wait" | "dry-run" | "stop";
  readonly mayBeRefused?: boolean;
  /** Further checks on n1, before the plan and while kvd serves. */
  readonly before?: string;
  readonly onKvd?: string;
}

const WAIT_MS = 300_000;
const CLIENT = fileURLToPath(new URL("client.js", import.meta.url));
const RUN = "kvadm migrate run prod --timeout 5m";
const RESET = `
if pgrep -u kvd; then kvadm migrate abort prod --force || true; fi
for unit in etcd etcd-events store; do systemctl disable --now $unit || true; done
if [ -e /run/pod ]; then kill -KILL $(cat /run/pod) || true; rm /run/pod; fi
rm -rf /{etc,run}/systemd/system/{etcd,store}* /etc/{etcd*,default/etcd,kubernetes}
rm -rf /var/lib/etcd* /var/lib/kvd/main.* /etc/kvd/move.json /srv/volume prod told
systemctl daemon-reload; systemctl reset-failed`;

/** Takes one site after another to kvd and back, on the same machines. */
export class Trip {
  readonly #network: HostNetwork;
  readonly #machines: readonly Machine[];
  readonly #directory: string;

  constructor(network: HostNetwork, machines: readonly Machine[], directory: string) {
    this.#network = network;
    this.#machines = machines;
    this.#directory = directory;
  }

  /** Returns what became of the site. Rejects if a rule is broken. */
  async take(site: Site): Promise<string> {
    const onAll = (script: string | Site["install"]) =>
      Promise.all(
        site.hosts.map((host) => this.#run(host, typeof script === "string" ? script : script(host))),
      );
    await Promise.all(this.#machines.map(({ name }) => this.#run(name, RESET)));
    await onAll((host) => `${site.install(host)}\nsystemctl daemon-reload`);
    const failure = await onAll(site.start).then(
      () => undefined,
      (error: Error) => error,
    );
    if (failure !== undefined) return site.mayBeRefused ? "etcd does not start" : Promise.reject(failure);
    const before = await this.#ask(site, "on etcd", ...(site.hasUsers ? ["users"] : []));
    assert.ok(Object.values(before.rights).some((rights) => rights !== ""));
    try {
      await this.#run("n1", site.before ?? "");
      await this.#plan(site);
      if (site.hosts.includes("n2")) {
        const packed = await this.#run("n1", "tar -cz prod | base64 -w0");
        await this.#run("n2", `echo ${packed} | base64 -d | tar -xz`);
      }
      if (site.order === "dry-run") await onAll(`${RUN} --dry-run`);
    } catch (error) {
      const reason = /blocking: .*|etcd accepts unauthenticated clients/.exec((error as Error).message)?.[0];
      if (!site.mayBeRefused || reason === undefined) throw error;
      assert.deepEqual(await this.#ask(site), before);
      return `refused while etcd runs: ${reason.slice(0, 140)}`;
    }
    if (site.order === "wait") {
      const migrating = onAll(`${RUN} --wait 2> told || { cat told >&2; false; }`);
      const isReady = () => onAll("sleep 1; grep -q 'stop etcd on each now' told").catch(() => undefined);
      await Promise.race([migrating, until("all machines are ready", isReady, WAIT_MS)]);
      await Promise.all([onAll(site.stop), migrating]);
    } else await onAll(`${site.stop}\n${RUN}${site.order === "dry-run" ? "" : " --ignore dry-run"}`);
    assert.deepEqual(await this.#ask(site), before);
    await this.#run("n1", site.onKvd ?? "");
    const onKvd = await this.#ask(site, "on kvd");
    await onAll("kvadm migrate rollback prod --timeout 5m");
    await onAll(`if pgrep -u kvd; then exit 1; fi\n${site.start}`);
    assert.deepEqual(await this.#ask(site), onKvd);
    return `moved and came back, with the same rights for ${Object.keys(before.rights).length} kinds of client`;
  }

  /** If kvd does not understand the file or unit that a drawn site names, this follows the advice to name none. */
  async #plan({ plan, mayBeRefused }: Site): Promise<void> {
    const attempt = (words: string) => this.#run("n1", `kvadm migrate plan ${words} --out prod > told`);
    await attempt(plan).catch((error: Error) => {
      if (!mayBeRefused || !error.message.includes("omit the file")) throw error;
      return attempt(plan.replace(/^\S+/, ""));
    });
  }

  #run(host: string, script: string): Promise<string> {
    const machine = this.#machines.find(({ name }) => name === host);
    assert.ok(machine);
    return machine.run("bash", "-ec", `cd /root\n${script}`);
  }

  async #ask({ urls }: Site, ...words: string[]): Promise<{ value: string; rights: Record<string, string> }> {
    const line = [process.execPath, CLIENT, join(this.#directory, "pki"), urls.join(), ...words];
    const { status, stdout, stderr } = await new InnerProgram(this.#network.at("n1", line)).ended;
    assert.equal(status, 0, stderr);
    return JSON.parse(stdout);
  }
}
