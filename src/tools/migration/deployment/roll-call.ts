import { createHmac } from "node:crypto";
import { createSocket, type Socket } from "node:dgram";
import { lookup } from "node:dns/promises";
import { once } from "node:events";
import { localError } from "../../../core/base/program-error.ts";
import type { Address } from "../../../core/base/seams.ts";
import { isLoopback } from "../../../core/base/text/endpoint-text.ts";
import { pause } from "../../../system/io/system-timers.ts";
import { endpointOf, type Plan, type PlannedMember } from "./plan-file.ts";

// A running etcd occupies the peer port, so during a dry run the machines contact each other on kvd's UDP port, which also
// tests that path. A machine that is not running the command rejects the datagram, which still proves it reachable.

/** `absent`: the machine is reachable but is not running the command. */
export type Presence = "unreached" | "absent" | "rehearsing" | "ready";

type Machine = Pick<PlannedMember, "name" | "endpoint">;
type Site = Pick<Plan, "secret"> & { readonly members: readonly Machine[] };

const ANSWER_MS = 500;

/** Binds this machine's UDP port and responds to the other machines. */
export class RollCall {
  isReady = false;
  readonly #token: Buffer;
  readonly #others: readonly Machine[];
  readonly #socket: Socket;

  private constructor({ secret, members }: Site, own: Machine, socket: Socket) {
    this.#token = createHmac("sha256", secret).update("roll call").digest();
    this.#others = members.filter(({ name }) => name !== own.name);
    this.#socket = socket.on("error", () => undefined);
    socket.on("message", (call, { port, address }) => {
      if (call.equals(this.#token)) socket.send(Buffer.of(Number(this.isReady)), port, address);
    });
  }

  /** Binds the port as the node will. Rejects with a ProgramError if it is taken. */
  static async during<Value>(
    plan: Site,
    own: Machine,
    use: (call: RollCall) => Promise<Value>,
  ): Promise<Value> {
    const address = endpointOf(own.endpoint);
    const { port } = address;
    const socket = await (isLoopback(address)
      ? bound(address)
      : bound({ host: "::", port }).catch(() => bound({ host: "0.0.0.0", port }))
    ).catch((cause: NodeJS.ErrnoException) => {
      const message = `kvd cannot bind UDP port ${port}: ${cause.code}; free it, or choose another with kvadm migrate plan --port`;
      throw localError("port", message, cause);
    });
    const call = new RollCall(plan, own, socket);
    return use(call).finally(() => once(call.#socket.close(), "close"));
  }

  /** Probes each of the other machines once. */
  async others(signal: AbortSignal): Promise<ReadonlyMap<Machine, Presence>> {
    const asked = this.#others.map(
      async (one) => [one, await this.#ask(endpointOf(one.endpoint), signal)] as const,
    );
    return new Map(await Promise.all(asked));
  }

  async #ask({ host, port }: Address, signal: AbortSignal): Promise<Presence> {
    const found = await lookup(host).catch(() => undefined);
    const socket = createSocket(found?.family === 6 ? "udp6" : "udp4");
    const answered = new Promise<Presence>((resolve) => {
      socket.on("message", ([state]) => resolve(state === 1 ? "ready" : "rehearsing"));
      socket.on("error", ({ code }: NodeJS.ErrnoException) => code === "ECONNREFUSED" && resolve("absent"));
    });
    if (found !== undefined)
      socket.on("connect", () => socket.send(this.#token)).connect(port, found.address);
    const late = pause(ANSWER_MS, signal).then(() => "unreached" as const);
    return Promise.race([answered, late]).finally(() => socket.close());
  }
}

async function bound({ host, port }: Address): Promise<Socket> {
  const socket = createSocket(host.includes(":") ? "udp6" : "udp4");
  try {
    await once(socket.bind(port, host), "listening");
    return socket;
  } catch (error) {
    socket.close();
    throw error;
  }
}
