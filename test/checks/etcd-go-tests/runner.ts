import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { type NewStore, newKvd } from "../../framework/etcd/new-stores.ts";
import { outputOf } from "../../framework/processes/processes.ts";
import { NAMES_REVISIONS } from "./suites.ts";

const ZERO = Uint8Array.of(0);

/** Runs Go tests one after another, on a node of its own. */
export class Runner {
  readonly #directory: string;
  #store: Promise<NewStore> | undefined;

  constructor(directory: string) {
    this.#directory = directory;
  }

  /** The test's last output if it fails. */
  async run(program: string, name: string): Promise<string | undefined> {
    // kvd.go connects to this server whenever the test wants a cluster.
    const server = createServer((socket) => {
      socket.on("error", () => {});
      this.#emptyStore(NAMES_REVISIONS.test(name)).then(
        ({ endpoint }) => socket.end(`${endpoint}\n`),
        (error: unknown) => {
          console.log(`${name} got no store: ${error}`);
          this.#store = undefined;
          socket.destroy();
        },
      );
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    const env = { KVD_STORES: `127.0.0.1:${(server.address() as AddressInfo).port}` };
    // `short` only turns off the search for goroutines that the Go client has leaked.
    const flags = [`-test.run=^${name}$`, "-test.timeout=5m", "-test.short"];
    return outputOf([program, ...flags], { cwd: this.#directory, env })
      .then(() => undefined, String)
      .finally(() => server.close());
  }

  async close(): Promise<void> {
    await (await this.#store)?.stop();
  }

  async #emptyStore(isNew: boolean): Promise<NewStore> {
    const store = await this.#store;
    if (store !== undefined && !isNew && (await empty(store))) return store;
    await store?.stop();
    this.#store = newKvd(this.#directory);
    return this.#store;
  }
}

/** False if the store does not answer, or has users or roles. */
async function empty({ client }: NewStore): Promise<boolean> {
  try {
    const [{ users }, { roles }] = [
      await client.call("Auth.UserList", {}),
      await client.call("Auth.RoleList", {}),
    ];
    if (users.length + roles.length > 0) return false;
    const { leases } = await client.call("Lease.LeaseLeases", {});
    // A lease may expire before it is revoked.
    await Promise.allSettled(leases.map(({ ID }) => client.call("Lease.LeaseRevoke", { ID })));
    await client.call("KV.DeleteRange", { key: ZERO, rangeEnd: ZERO });
    return true;
  } catch {
    return false;
  }
}
