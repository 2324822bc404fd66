import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import {
  CHANGE_NAMES,
  CLIENT_NAMES,
  DELETE_RANGE_NAMES,
  LOCK_NAMES,
  PAST_NAMES,
  READ_NAMES,
} from "../../src/client/arguments/option-names.ts";
import type { Client } from "../../src/client/client.ts";
import { json, text } from "../../src/client/text.ts";
import { KvdError } from "../../src/core/base/errors.ts";
import { parseRequestId } from "../../src/core/calls/request-id.ts";
import { REPOSITORY } from "../framework/repository.ts";
import { threeNodes } from "../framework/simulation/fake-nodes.ts";

const GUIDE = readFileSync(join(REPOSITORY, "docs/CLIENT.md"), "utf8");

/** The guide's examples, each with the heading that it stands under. */
function examples(): readonly { readonly heading: string; readonly code: string }[] {
  return GUIDE.split(/^#+ /m).flatMap((section) => {
    const heading = section.split("\n", 1)[0] ?? "";
    return [...section.matchAll(/^```js\n(.*?)^```$/gms)].map((match) => ({ heading, code: match[1] ?? "" }));
  });
}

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
    inner,
  ) as Example;
}

for (const { heading, code } of examples()) {
  t.test(`the example under "${heading}" does what it says`, async () => {
    const { world } = threeNodes();
    world.isUpgraded = true;
    const client = world.client();
    await world.resolve(
      compiled(code)(client, () => world.client(), assert, KvdError, parseRequestId, text, json),
    );
    client.close();
  });
}

t.test("the guide lists every option", async (t) => {
  const names = [CLIENT_NAMES, DELETE_RANGE_NAMES, LOCK_NAMES, PAST_NAMES, READ_NAMES, CHANGE_NAMES].flatMap(
    (all) =>
      Object.entries(all).flatMap(([name, rule]) => (typeof rule === "object" ? Object.keys(rule) : [name])),
  );
  const [, table = ""] = GUIDE.split("## All options");
  for (const name of new Set(names)) t.match(table, `\`${name}\``, name);
});

t.test("the guide has examples of every change", async (t) => {
  t.ok(examples().length >= 7);
  for (const method of ["put", "delete", "get", "scan", "modify", "putAll", "txn", "deleteRange"])
    t.match(GUIDE, `client.${method}(`);
});
