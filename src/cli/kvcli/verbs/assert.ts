import type { Relation } from "../../../kv/arguments/operation-parts.ts";
import { related } from "../../../kv/operations/compare.ts";
import type { Command, Run } from "../../shared/program/command.ts";
import type { ExitCode } from "../../shared/program/exit-codes.ts";
import { EXIT_CODES } from "../../shared/program/exit-codes.ts";
import { ProgramError } from "../../shared/program/program-error.ts";
import {
  KEY_OPTIONS,
  keyOf,
  READ_OPTIONS,
  readOptionsOf,
  readValue,
} from "../../shared/session/data-options.ts";
import { ownPrefix, withClient } from "../../shared/session/session.ts";
import { showKey } from "../../shared/syntax/key-text.ts";
import { holds, parseCondition } from "../data/condition.ts";

/** `kvcli assert COND [KEY]`: an assertion for scripts. */
export const assertCommand: Command = {
  usage: "assert <condition> [key]",
  describe: "check a condition on a key or on the store's revision; status 1 if it does not hold",
  positionals: {
    condition: {
      type: "string",
      describe: "exists, absent, value=TEXT, rev>N, create=N or version=N of the key; also != and <",
    },
    key: { type: "string", describe: "the key; without it rev>N is about the whole store" },
  },
  options: { ...KEY_OPTIONS, ...READ_OPTIONS },
  examples: [
    ["$0 assert exists app/cfg", "status 1 when it is absent"],
    ["$0 assert value=on app/cfg", "its exact value"],
    ["$0 assert 'rev>41'", "something was changed after revision 41"],
  ],
  run: assertCondition,
};

async function assertCondition(run: Run): Promise<ExitCode> {
  const text = run.args.text("condition");
  const keyText = run.args.optionalText("key");
  if (keyText === undefined) return assertRevision(run, text);
  const key = keyOf(run.args, keyText);
  const condition = await parseCondition(text, (word) => readValue(run, word));
  const reply = await withClient(run, (client) => client.get(key, { ...readOptionsOf(run) }));
  if (holds(condition, reply)) return EXIT_CODES.done;
  const { record } = reply;
  const found =
    record === undefined
      ? "it is absent"
      : `rev=${record.modRevision}  version=${record.version}  value=${showKey(record.value)}`;
  throw notSo(`${showKey(key)}: not ${text}: ${found}`);
}

async function assertRevision(run: Run, text: string): Promise<ExitCode> {
  const condition = await parseCondition(text, (word) => readValue(run, word));
  if (condition.kind !== "rev") throw notSo(`'${text}' needs a key, and none is named`, EXIT_CODES.usage);
  const one = { limit: 1, keysOnly: true, ...readOptionsOf(run) };
  const { revision } = await withClient(run, async (client) =>
    client.range({ ...one, prefix: await ownPrefix(run, client) }),
  );
  const is: Relation = condition.is;
  if (related(revision - condition.number, is)) return EXIT_CODES.done;
  throw notSo(`not ${text}: the store is at rev=${revision}`);
}

function notSo(message: string, exitCode: ExitCode = EXIT_CODES.negative): ProgramError {
  return new ProgramError(message, { exitCode, code: exitCode === EXIT_CODES.usage ? "usage" : "not_so" });
}
