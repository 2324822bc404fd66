import t from "tap";
import { escapedText } from "../../../src/core/base/text/escaped-text.ts";
import {
  hashPassword,
  matchesPassword,
  passwordProblem,
  warmUpPasswords,
} from "../../../src/system/io/passwords.ts";

t.test("a check that arrives during the warm-up gets its own result", async (t) => {
  warmUpPasswords();
  t.ok(await matchesPassword("secret", await hashPassword("secret")));
});

t.test("a password is its bytes, whether they are UTF-8 or not", async (t) => {
  const latin1 = (text: string): string => escapedText(Buffer.from(text, "latin1"));
  const hash = await hashPassword(latin1("café"));
  t.ok(await matchesPassword(latin1("café"), hash));
  t.notOk(await matchesPassword(latin1("cafè"), hash));
  t.notOk(await matchesPassword("café", hash));
});

t.test("a password is refused if bcrypt would ignore some of its bytes", async (t) => {
  t.equal(passwordProblem("é".repeat(36)), undefined);
  t.match(passwordProblem(`${"é".repeat(36)}x`), /must be at most 72 bytes/);
});
