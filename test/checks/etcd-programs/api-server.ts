import { generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import { existsSync, rmSync } from "node:fs";
import { type IncomingMessage, request } from "node:http";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { type Daemon, eventually, type Site } from "./site.ts";

const TOKEN = "token-of-this-check";
const MERGE_PATCH = "application/merge-patch+json";

/** The fields that the checks read, of an object, a list or an error. */
export interface KubeObject {
  readonly metadata: {
    readonly name: string;
    readonly resourceVersion: string;
    readonly continue?: string;
    readonly remainingItemCount?: number;
  };
  readonly data?: Readonly<Record<string, string>>;
  readonly spec?: unknown;
  readonly items?: readonly KubeObject[];
  readonly code?: number;
}

export interface KubeEvent {
  readonly type: "ADDED" | "MODIFIED" | "DELETED" | "ERROR";
  readonly object: KubeObject;
}

/** A kube-apiserver on the host `apps`. This process reaches it through `kubectl proxy` and a socket file. */
export class ApiServer {
  /** The name of its kubeconfig file. */
  readonly config: string;
  readonly #socket: string;
  readonly #daemons: Daemon[] = [];

  private constructor(site: Site, port: number) {
    this.config = `api-${port}.kubeconfig`;
    this.#socket = join(site.directory, `api-${port}.socket`);
  }

  /** Resolves when the server is ready. `flags` must name its store. */
  static async start(site: Site, port: number, flags: string): Promise<ApiServer> {
    const api = new ApiServer(site, port);
    const name = `api-${port}`;
    writeCredentials(site);
    site.write(api.config, kubeconfig(port, join(name, "apiserver.crt")));
    const server = site.start(
      "apps",
      name,
      `kube-apiserver --secure-port=${port} --cert-dir=${name}`,
      "--bind-address=127.0.0.1 --advertise-address=127.0.0.1 --endpoint-reconciler-type=none",
      "--service-account-key-file=accounts.key --service-account-signing-key-file=accounts.key",
      "--service-account-issuer=https://127.0.0.1 --token-auth-file=tokens.csv --authorization-mode=RBAC",
      "--service-cluster-ip-range=10.96.0.0/24 --disable-admission-plugins=ServiceAccount",
      flags,
    );
    const wait = (what: string, look: () => Promise<boolean>) =>
      eventually(`${name} ${what}`, () => {
        server.demandRunning();
        return look();
      });
    await wait("has a certificate", async () => existsSync(join(site.directory, name, "apiserver.key")));
    rmSync(api.#socket, { force: true });
    const proxy = [`kubectl proxy --kubeconfig=${api.config}`, ["--unix-socket", api.#socket]];
    api.#daemons.push(server, site.start("apps", `${name}-proxy`, ...proxy));
    for (const path of ["/readyz", "/api/v1/namespaces/default"])
      await wait(`serves ${path}`, async () => (await api.attempt("GET", path)).status === 200);
    return api;
  }

  /** The status is 0 if there was no answer. */
  async attempt(method: string, path: string, body?: object): Promise<{ status: number; body: string }> {
    try {
      const response = await this.#send({ method, path }, body);
      return { status: response.statusCode ?? 0, body: await text(response) };
    } catch (error) {
      return { status: 0, body: String(error) };
    }
  }

  /** A request that must succeed. */
  async ask(method: string, path: string, body?: object): Promise<KubeObject> {
    let answer = await this.attempt(method, path, body);
    // The server answers 429 while it fills the cache of a new definition.
    for (let left = 30; answer.status === 429 && left > 0; left--) {
      await sleep(1_000);
      answer = await this.attempt(method, path, body);
    }
    if (answer.status >= 200 && answer.status < 300) return JSON.parse(answer.body);
    throw new Error(`${method} ${path}: status ${answer.status}: ${answer.body}`);
  }

  async list(path: string): Promise<readonly KubeObject[]> {
    return (await this.ask("GET", path)).items ?? [];
  }

  /** The changes of a collection after `version`, until the server ends the watch. A refusal is an ERROR event. */
  async *watch(collection: string, version: string): AsyncGenerator<KubeEvent> {
    const response = await this.#send({ path: `${collection}?watch=true&resourceVersion=${version}` });
    try {
      for await (const line of createInterface({ input: response }))
        yield response.statusCode === 200 ? JSON.parse(line) : { type: "ERROR", object: JSON.parse(line) };
    } finally {
      response.destroy();
    }
  }

  async kill(): Promise<void> {
    for (const daemon of this.#daemons) await daemon.kill();
  }

  async #send(target: { method?: string; path: string }, body?: object): Promise<IncomingMessage> {
    const headers = { "content-type": target.method === "PATCH" ? MERGE_PATCH : "application/json" };
    const sent = request({ ...target, headers, socketPath: this.#socket }).end(body && JSON.stringify(body));
    const [response] = await once(sent, "response");
    return response;
  }
}

function writeCredentials(site: Site): void {
  if (existsSync(join(site.directory, "tokens.csv"))) return;
  const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  site.write("accounts.key", privateKey.export({ type: "sec1", format: "pem" }).toString());
  site.write("tokens.csv", `${TOKEN},admin,1,system:masters\n`);
}

function kubeconfig(port: number, authority: string): string {
  const cluster = { server: `https://127.0.0.1:${port}`, "certificate-authority": authority };
  return JSON.stringify({
    apiVersion: "v1",
    kind: "Config",
    clusters: [{ name: "check", cluster }],
    users: [{ name: "check", user: { token: TOKEN } }],
    contexts: [{ name: "check", context: { cluster: "check", user: "check" } }],
    "current-context": "check",
  });
}
