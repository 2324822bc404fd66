import type { Test } from "tap";
import type { Client } from "../../../src/client/client.ts";
import { Intake } from "../../../src/core/admission/intake.ts";
import type { Authenticate } from "../../../src/gateway/http-api/access/access.ts";
import { acceptAnonymous } from "../../../src/gateway/http-api/access/access.ts";
import { HttpServer } from "../../../src/gateway/http-api/http-server.ts";
import type { FakeNode, World } from "../../framework/simulation/fake-nodes.ts";
import { threeNodes } from "../../framework/simulation/fake-nodes.ts";
import { responseViolation } from "./openapi-validator.ts";

export interface Asked {
  readonly body?: string | Uint8Array;
  readonly headers?: Readonly<Record<string, string>>;
}

export interface ReplyMetadata {
  readonly status: number;
  readonly headers: Readonly<Record<string, unknown>>;
  readonly text: string;
  readonly bytes: Buffer;
  /** The parsed body, if it is JSON. */
  readonly json: Readonly<Record<string, unknown>>;
}

export type Ask = (line: string, asked?: Asked) => Promise<ReplyMetadata>;

export interface Simulated {
  /** `ask("GET /kv/keys")`. */
  readonly ask: Ask;
  readonly world: World;
  readonly nodes: readonly FakeNode[];
  readonly gateway: HttpServer;
  readonly intake: Intake;
  /** The gateway's client. */
  readonly client: Client;
  /** The gateway's internal errors. Any of them fails the test. */
  readonly faults: readonly unknown[];
}

/** A gateway of node n2 in front of three simulated nodes, of which n1 leads. */
export function simulatedGateway(t: Test, authenticate: Authenticate = acceptAnonymous): Simulated {
  const { world } = threeNodes();
  const [, second] = world.nodes;
  const address = second?.address ?? { host: "127.0.0.1", port: 1 };
  const client = world.client({ endpoints: [address] });
  const faults: unknown[] = [];
  const intake = new Intake(world);
  const gateway = new HttpServer(
    {
      version: "0.0.0",
      node: "n2",
      address,
      connectionsMax: 100,
      tls: undefined,
      openHost: address.host,
    },
    {
      client,
      timers: world,
      clock: world,
      random: world,
      crypto: world.crypto,
      authenticate,
      intake,
      readAsset: async (path) => Buffer.from(path),
      processMetrics: async () => [],
      onRefused() {},
      onFault: (error) => faults.push(error),
    },
  );
  t.teardown(async () => {
    client.close();
    await gateway.close();
    if (faults.length > 0) throw faults[0];
  });
  const ask: Ask = async (line, { body, headers = {} } = {}) => {
    const [method = "GET", url = "/"] = line.split(" ");
    const payload =
      body === undefined ? {} : { payload: typeof body === "string" ? body : Buffer.from(body) };
    const options = { method: method as "GET", url, headers, ...payload };
    const response = await world.resolve(gateway.app.inject(options).then((answer) => answer));
    const isJson =
      /^application\/(?:problem\+)?json/.test(String(response.headers["content-type"])) && method !== "HEAD";
    const json = isJson ? (JSON.parse(response.body) as ReplyMetadata["json"]) : {};
    const { statusCode, headers: told, body: text, rawPayload } = response;
    const violation = responseViolation(method, url, {
      status: statusCode,
      type: told["content-type"]?.toString(),
      text,
    });
    if (violation !== undefined) t.fail(`violates the OpenAPI document: ${violation}`);
    return { status: statusCode, headers: told, text, bytes: rawPayload, json };
  };
  return { ask, world, nodes: world.nodes, gateway, intake, client, faults };
}
