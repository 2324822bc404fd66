import { createServer } from "node:net";
import type { Client } from "../../client/client.ts";
import type { Intake } from "../../core/admission/intake.ts";
import type { MetricEntry } from "../../core/base/metrics.ts";
import { ProgramError } from "../../core/base/program-error.ts";
import type { Address, Clock, Crypto, Random, Timers } from "../../core/base/seams.ts";
import { formatEndpoint } from "../../core/base/text/endpoint-text.ts";
import type { Answers, GatewayProcessSetup, Topic } from "../../node/daemon/gateway-messages.ts";
import type { Log } from "../../node/runtime/base/log.ts";
import type { TlsPair } from "../../system/certificates/trust.ts";
import type { LocalNode } from "../etcd/server/local-node.ts";
import type { OnRefused } from "../http-api/access/connection-refusal.ts";
import type { NodePort } from "../port/node-port.ts";
import type { ConnectionShares } from "./connection-shares.ts";

/** State shared by the gateway's listeners. */
export interface GatewayContext {
  readonly setup: GatewayProcessSetup;
  /** The etcd listener reaches the node through the first, and the HTTP API through the second. */
  readonly port: NodePort;
  readonly client: Client;
  readonly node: LocalNode;
  readonly intake: Intake;
  readonly shares: ConnectionShares;
  /** Call for each connection rejected because the port is at its limit. */
  readonly onSurplus: (port: "etcd" | "http") => void;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly crypto: Crypto;
  readonly log: Log;
  /** Waits indefinitely for the node to respond. */
  readonly ask: <Wanted extends Topic>(topic: Wanted) => Promise<Answers[Wanted]>;
  /** Called for unexpected internal errors in this listener. */
  readonly onFault: (error: unknown) => void;
  readonly onRefused: OnRefused;
  /** Why every client rejects this listener's certificate, if so. */
  readonly certificateFlaw: () => string | undefined;
}

/** A running etcd or HTTP listener. */
export interface Port {
  /** Reported in the node's status. */
  readonly statusMetrics: Iterable<MetricEntry>;
  renewTls(pair: TlsPair): void;
  close(): Promise<void>;
}

/** Returns a function that rethrows a system error with a suggested fix. `callers` describes the port's clients. */
export function bindFailure(
  address: Address,
  callers: string,
  setting: string,
): (error: NodeJS.ErrnoException) => never {
  return (error) => {
    const why = error.code === "EADDRINUSE" ? "the port is in use" : (error.code ?? error.message);
    const message = `cannot listen on ${formatEndpoint(address)} for ${callers}: ${why}; choose another with ${setting}, or set it to off`;
    throw new ProgramError(message, { reason: "local", code: "bind" });
  };
}

/** Whether another process listens at this address. */
export function isInUse({ host, port }: Address): Promise<boolean> {
  return new Promise((resolve) => {
    const probe = createServer((socket) => socket.destroy());
    probe.once("error", ({ code }: NodeJS.ErrnoException) => resolve(code === "EADDRINUSE"));
    probe.listen({ host, port }, () => probe.close(() => resolve(false)));
  });
}
