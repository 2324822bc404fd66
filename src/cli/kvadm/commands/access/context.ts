import { resolve } from "node:path";
import { usageError } from "../../../../core/base/program-error.ts";
import { readKeyFile } from "../../../../system/io/key-file.ts";
import { formatTable } from "../../../../system/text/table.ts";
import type { Command, Run } from "../../../shared/program/command.ts";
import { warn } from "../../../shared/program/output.ts";
import type { Result } from "../../../shared/program/result.ts";
import { disagreement } from "../../../shared/session/cluster-access.ts";
import { endpointsOf } from "../../../shared/session/session.ts";
import type { Context, Contexts } from "../../../shared/settings/context-file.ts";
import { contextNamed, readContexts, writeContexts } from "../../../shared/settings/contexts.ts";
import { differs, ifMissingOption } from "../../../shared/syntax/if-missing.ts";

const NAME = { name: { type: "string", describe: "the context's name" } } as const;

/** `kvadm context`: named connection settings for kvcli and kvadm. */
export const contextCommand: Command = {
  usage: "context",
  describe: "manage named connection settings",
  commands: [
    {
      usage: "add <name>",
      describe: "save --endpoints, --key-file and --ca-file, replacing any context of that name",
      positionals: NAME,
      options: ifMissingOption("an identical context exists; fail if it differs"),
      examples: [
        ["$0 context add prod -E 10.0.0.1,10.0.0.2 --key-file prod/admin.key", "the key file is not copied"],
      ],
      run: add,
    },
    {
      usage: "use [name]",
      describe: "set the default context",
      details: "Applies to kvcli and kvadm. Omit the name to clear the default.",
      positionals: NAME,
      examples: [["$0 context use prod", "use this context for subsequent commands"]],
      run: use,
    },
    { usage: "ls", describe: "list the contexts; * marks the one in use", run: list },
    {
      usage: "rm <name>",
      describe: "remove a context, but not its key file",
      positionals: NAME,
      run: remove,
    },
  ],
};

async function add(run: Run): Promise<Result> {
  const { args, terminal } = run;
  const name = args.text("name");
  if (!/^[\w.-]{1,64}$/.test(name))
    throw usageError(`'${name}' is not a valid name: use letters, digits, '_', '.' and '-'`);
  const endpoints = args.optionalText("endpoints") ?? terminal.environment["KVD_ENDPOINTS"];
  if (endpoints === undefined)
    throw usageError("endpoints are required: specify them with -E HOST:PORT[,HOST:PORT...]");
  await endpointsOf({ ...run, args: args.with("endpoints", endpoints) });
  const file = args.optionalText("key-file") ?? (terminal.environment["KVD_KEY_FILE"] || undefined);
  if (file !== undefined) readKeyFile(file);
  const ca = args.optionalText("ca-file") ?? (terminal.environment["KVD_CA_FILE"] || undefined);
  const context = { name, endpoints, keyFile: file && resolve(file), caFile: ca && resolve(ca) };
  const { current, all } = await readContexts(terminal);
  const former = all.find((one) => one.name === name);
  const changed =
    former?.endpoints !== endpoints || former.keyFile !== context.keyFile || former.caFile !== context.caFile;
  if (changed && former !== undefined && args.flag("if-missing"))
    throw differs(
      `the context ${name} has different endpoints or a different key file: omit --if-missing to replace it`,
    );
  if (changed)
    await writeContexts(terminal, { current, all: [...all.filter((one) => one.name !== name), context] });
  const replaced =
    former === undefined || !changed ? "" : `, replacing the previous context with ${former.endpoints}`;
  return {
    kind: "context",
    json: { ...jsonContext(context, current), changed },
    text: `${name}: ${endpoints}${replaced}\n${current === name ? "" : `next: kvadm context use ${name}\n`}`,
  };
}

async function use(run: Run): Promise<Result> {
  const name = run.args.optionalText("name");
  const contexts = await readContexts(run.terminal);
  const context = name === undefined ? undefined : contextNamed(contexts, name, "use");
  const variable = run.terminal.environment["KVD_CONTEXT"];
  if (variable && variable !== name)
    throw usageError(`KVD_CONTEXT is ${variable}, and would override this selection: unset it first`);
  await writeContexts(run.terminal, { ...contexts, current: name });
  const conflict = context && disagreement(run, context);
  if (conflict !== undefined) warn(run, `${conflict}; commands are refused until you unset the variable`);
  return {
    kind: "context_used",
    json: { name: name ?? null, changed: contexts.current !== name },
    text: name === undefined ? "no context is in use\n" : `${name} is in use\n`,
  };
}

async function remove(run: Run): Promise<Result> {
  const name = run.args.text("name");
  const contexts = await readContexts(run.terminal);
  contextNamed(contexts, name, "rm");
  // The selection stays, so that commands are refused instead of going to another cluster.
  await writeContexts(run.terminal, { ...contexts, all: contexts.all.filter((one) => one.name !== name) });
  const next =
    contexts.current === name ? "next: kvadm context use NAME, or kvadm context use to select none\n" : "";
  return { kind: "context_removed", json: { name, changed: true }, text: `${name}: removed\n${next}` };
}

async function list(run: Run): Promise<Result> {
  const { current: byDefault, all } = await readContexts(run.terminal);
  const current = run.terminal.environment["KVD_CONTEXT"] || byDefault;
  return {
    kind: "contexts",
    json: { contexts: all.map((context) => jsonContext(context, current)) },
    text: formatTable(
      ["NAME", "USED", "ENDPOINTS", "KEY FILE"],
      all.map((context) => rowOf(context, current)),
    ),
    value: all.map(({ name }) => `${name}\n`).join(""),
  };
}

function rowOf({ name, endpoints, keyFile }: Context, current: Contexts["current"]): readonly string[] {
  return [name, name === current ? "*" : "-", endpoints, keyFile ?? "-"];
}

function jsonContext({ name, endpoints, keyFile, caFile }: Context, current: Contexts["current"]) {
  return {
    name,
    endpoints: endpoints.split(","),
    key_file: keyFile ?? null,
    ...(caFile && { ca_file: caFile }),
    used: name === current,
  };
}
