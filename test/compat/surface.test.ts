import { readFileSync } from "node:fs";
import t from "tap";
import { KVADM } from "../../src/cli/kvadm.ts";
import { KVCLI } from "../../src/cli/kvcli.ts";
import { KVD } from "../../src/cli/kvd.ts";
import { KVLAB } from "../../src/cli/kvlab.ts";
import { type Command, nameOf } from "../../src/cli/shared/program/command.ts";
import { completionCommand } from "../../src/cli/shared/words/completion-command.ts";
import * as library from "../../src/client/open.ts";
import { openApiDocument } from "../../src/gateway/http-api/openapi.ts";
import * as testing from "../../src/tools/dev/test-server.ts";

/** A line for each verb, option, route, parameter and name of the library that 0.13.0 had. */
const RELEASED = readFileSync("test/compat/surface-0.13.0.txt", "utf8").trimEnd().split("\n");

type Paths = Record<string, Record<string, { parameters?: { in: string; name: string }[] }>>;

function* subcommandLines(
  place: string,
  commands: readonly Command[],
  options: readonly string[],
): Iterable<string> {
  yield `verb ${place}`;
  for (const option of options) yield `option ${place} --${option}`;
  for (const command of commands)
    for (const name of [nameOf(command), ...(command.aliases ?? [])])
      yield* subcommandLines(`${place} ${name}`, command.commands ?? [], [
        ...options,
        ...Object.keys(command.options ?? {}),
      ]);
}

async function* surface(): AsyncIterable<string> {
  for (const program of [KVD, KVADM, KVCLI, KVLAB]) {
    const { name, commands, options, bareOptions = {} } = program;
    yield* subcommandLines(
      name,
      [...commands, completionCommand(program)],
      ["help", "version", ...Object.keys(options)],
    );
    for (const option of Object.keys(bareOptions)) yield `option ${name} --${option}`;
  }
  for (const [name, value] of Object.entries(library)) {
    yield `export kvd/client ${name}`;
    for (const member of Object.getOwnPropertyNames(value.prototype ?? {}))
      yield `member kvd/client ${name}.${member}`;
  }
  for (const name of Object.keys(testing)) yield `export kvd/testing ${name}`;
  const client = await library.openClient({ endpoints: [{ host: "127.0.0.1", port: 1 }] });
  for (const owner of [client, Object.getPrototypeOf(client)])
    for (const name of Object.getOwnPropertyNames(owner)) yield `member client ${name}`;
  client.close();
  const { paths } = openApiDocument({ version: "1", node: "n1", address: { host: "127.0.0.1", port: 1 } });
  for (const [path, methods] of Object.entries(paths as Paths))
    for (const [method, { parameters = [] }] of Object.entries(methods)) {
      const route = `${method.toUpperCase()} ${path}`;
      yield `route ${route}`;
      for (const parameter of parameters) yield `parameter ${route} ${parameter.in}:${parameter.name}`;
    }
}

t.test("every command, option, route and name of the released versions still exists", async (t) => {
  const gone = new Set(RELEASED);
  t.ok(gone.size > 2300);
  for await (const line of surface()) gone.delete(line);
  t.strictSame([...gone], []);
});
