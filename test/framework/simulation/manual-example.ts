import assert from "node:assert/strict";
import { z } from "zod";
import type { Client } from "../../../src/client/client.ts";
import { json, text } from "../../../src/client/text.ts";
import { KvdError } from "../../../src/core/base/errors.ts";
import { parseRequestId } from "../../../src/core/calls/request-id.ts";
import { threeNodes } from "./fake-nodes.ts";

type Example = (client: Client, openClient: () => Client, ...names: unknown[]) => Promise<void>;

/** The example as a function that takes its imports as arguments. */
function compiled(code: string): Example {
  const body = code.replace(/^import .*$/gm, "");
  const inner = `return (async () => {${body}})();`;
  return new Function(
    "client",
    "openClient",
    "assert",
    "KvdError",
    "parseRequestId",
    "text",
    "json",
    "z",
    inner,
  ) as Example;
}

/** Runs a JavaScript example of the manual in virtual time. Rejects if the example throws or causes a warning. */
export async function runExample(code: string): Promise<void> {
  const { world } = threeNodes();
  world.isUpgraded = true;
  const client = world.client();
  await world.resolve(
    compiled(code)(client, () => world.client(), assert, KvdError, parseRequestId, text, json, z),
  );
  client.close();
}
