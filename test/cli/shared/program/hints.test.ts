import t from "tap";
import { hintedMessage } from "../../../../src/cli/shared/program/hints.ts";
import { hinted, usageError } from "../../../../src/core/base/program-error.ts";

t.test("only the command line names the flag, behind the words of the engine", async (t) => {
  const error = hinted("pointInTime", usageError("'$&' is gone: name a time"));
  t.equal(error.message, "'$&' is gone: name a time");
  t.equal(hintedMessage(error), "'$&' is gone: name a time with --at");
  const quoting = new Error(`n1: ${error.message}\nnothing was changed`, { cause: error });
  t.equal(hintedMessage(quoting), "n1: '$&' is gone: name a time with --at\nnothing was changed");
  t.equal(hintedMessage(new Error("interrupted", { cause: error })), "interrupted");
});
