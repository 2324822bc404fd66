// A TCP connection to a gateway, reduced to what its handlers can notice: a request and the closing of its connection arrive late,
// but in order, and a stream is read no faster than its client asks. There are no bytes, so no parser or TLS runs.

import { failure, KvdError } from "../../core/base/errors.ts";
import type { Trace } from "../trace.ts";
import type { Host } from "../world/host.ts";
import type { Scheduler } from "../world/scheduler.ts";
import type { SeededRandom } from "../world/seeded-random.ts";
import type { GatewayProcess, SimulatedGateway } from "./simulated-gateway.ts";

const DELAY_MS_MAX = 2;
const PROXY_DELAY_MS_MAX = 1500;
const PROXY_CHANCE = 0.2;
const REFUSAL_MS = 20;

/** A client process of the HTTP or etcd API. */
export interface ApiCaller {
  readonly host: Host;
  readonly scheduler: Scheduler;
  readonly random: SeededRandom;
  readonly gateways: readonly SimulatedGateway[];
  readonly trace: Trace;
  /** Whether it always waits for a usual reply. */
  readonly isPatient?: boolean;
}

export interface Terms {
  /** How long the client waits for each message. */
  readonly timeoutMs: number;
  /** Whether a proxy may deliver the request, or the news that its client has left, seconds late. */
  readonly mayBeLate?: boolean;
}

/** Runs in the gateway process. What it throws is a bug, so it yields the errors that are meant for the client. */
export type Handler<Message> = (gateway: GatewayProcess, closed: AbortSignal) => AsyncIterable<Message>;

/** Sends a request to a random gateway, and yields the replies. Throws a KvdError if the connection fails or times out. */
export async function* connect<Message>(
  caller: ApiCaller,
  what: string,
  { timeoutMs, mayBeLate = false }: Terms,
  handler: Handler<Message>,
): AsyncGenerator<Message, void, undefined> {
  const { host, scheduler, random, trace } = caller;
  const { process: gateway, host: server } = random.pick(caller.gateways);
  trace.add(host.name, "connects", `to ${server.name}: ${what}`);
  if (gateway === undefined) {
    await host.sleep(REFUSAL_MS);
    throw broken("the connection was refused");
  }
  const isLate = () => mayBeLate && random.isLucky(PROXY_CHANCE);
  const toServer = channelTo(
    server,
    scheduler,
    () => random.fraction() * (isLate() ? PROXY_DELAY_MS_MAX : DELAY_MS_MAX),
  );
  const toClient = channelTo(host, scheduler, () => random.fraction() * DELAY_MS_MAX);
  const closed = new AbortController();
  let replies: AsyncIterator<Message> | undefined;
  let isReset = false;
  let fail = (_: KvdError): void => undefined;
  const reset = (): void =>
    toClient(() => {
      isReset = true;
      fail(broken("the connection was reset"));
    });
  const pull = (): Promise<IteratorResult<Message>> =>
    new Promise((resolve, reject) => {
      fail = reject;
      const timer = host.after(timeoutMs, () => {
        scheduler.notePromises();
        if (!isReset && !closed.signal.aborted) trace.count("situation:connection-abandoned");
        reject(broken("the client gave up"));
      });
      const onReply = (next: IteratorResult<Message>): void => {
        timer.cancel();
        resolve(next);
      };
      toServer(() => {
        replies ??= handler(gateway, closed.signal)[Symbol.asyncIterator]();
        replies.next().then((next) => toClient(() => onReply(next)), scheduler.fail);
      });
    });
  gateway.resets.add(reset);
  try {
    for (let next = await pull(); next.done !== true; next = await pull()) {
      yield next.value;
      if (isReset) throw broken("the connection was reset");
    }
  } finally {
    trace.add(host.name, "disconnects", `from ${server.name}: ${what}`);
    gateway.resets.delete(reset);
    toServer(() => {
      closed.abort();
      replies?.return?.().catch(scheduler.fail);
    });
  }
}

/** Runs actions in order, each after a delay, in the host's current process. */
function channelTo(host: Host, scheduler: Scheduler, delayMs: () => number): (action: () => void) => void {
  const { life } = host;
  let lastMs = 0;
  return (action) => {
    if (host.life !== life) return;
    lastMs = Math.max(lastMs, scheduler.nowMs + delayMs());
    scheduler.at(lastMs, () => {
      if (host.life !== life) return;
      host.soon(() => {
        scheduler.notePromises();
        action();
      });
    });
  };
}

function broken(message: string): KvdError {
  return new KvdError(failure("timeout", "unknown", message));
}

/** The only reply to a request. */
export async function onlyReply<Message>(replies: AsyncIterable<Message>): Promise<Message> {
  for await (const reply of replies) return reply;
  throw broken("the connection was closed");
}
