import { createHmac } from "node:crypto";
import t from "tap";
import { keylessVerifier } from "../../../../src/core/base/verifier.ts";
import { LoginTokens } from "../../../../src/gateway/etcd/server/login-token.ts";
import { hashPassword, passwordBytes } from "../../../../src/system/io/passwords.ts";
import { newToken, verifierOf } from "../../../../src/system/io/principal-token.ts";

const [LOGIN_KEY, NEXT_KEY] = [Buffer.alloc(32, 1), Buffer.alloc(32, 2)];
const member = (loginKeys = [LOGIN_KEY]) =>
  new LoginTokens({ view: { loginKeys } } as never, { nowMs: () => 0 });
const accepts = (tokens: LoginTokens, token: string, { verifier }: { verifier: Uint8Array }) =>
  tokens.loginOf(token, "10.0.0.9")!.proves(verifier);
const withPassword = async (text: string) => ({
  id: "ada",
  secret: passwordBytes(text),
  verifier: Buffer.from(await hashPassword(text)),
});
const password = await withPassword("open sesame");
const accessKey = newToken("ada");
const key = { ...accessKey, verifier: verifierOf(accessKey) };

t.test("a token works at any member, until its credential or the cluster key changes", async (t) => {
  const changed = await withPassword("open sesame");
  // bcrypt cuts the long password in the middle of a character.
  for (const credential of [key, password, await withPassword(`a${"é".repeat(50)}`)]) {
    const token = member().issue(credential);
    t.ok(await accepts(member(), token, credential));
    t.ok(await accepts(member([NEXT_KEY, LOGIN_KEY]), token, credential));
    t.notOk(await accepts(member([NEXT_KEY]), token, credential));
    t.notOk(await accepts(member(), token, changed));
    t.notOk(Buffer.from(token.split("~")[2]!, "base64url").includes(Buffer.from(credential.secret)));
  }
});

t.test("the cluster key and a stored verifier are not enough to make a token", async (t) => {
  for (const stored of [key, password, { ...key, verifier: keylessVerifier(NEXT_KEY) }]) {
    for (const secret of [stored.verifier, Buffer.of()])
      t.notOk(await accepts(member(), member().issue({ ...stored, secret }), stored));
  }
});

t.test("a token that is only a MAC of the verifier is no login", async (t) => {
  const mac = createHmac("sha256", LOGIN_KEY).update(`ada\0${password.verifier}`).digest("base64url");
  t.equal(member().loginOf(`kvd~YWRh~${mac}`, "10.0.0.9"), undefined);
});

t.test("many logins and concurrent requests cost a member one password check", async (t) => {
  const tokens = member();
  const checks = t.capture(tokens, "matches", tokens.matches.bind(tokens));
  const requests = Array.from({ length: 300 }, () => accepts(tokens, member().issue(password), password));
  t.ok((await Promise.all(requests)).every(Boolean));
  t.equal(checks().length, 1);
});

t.test("guesses in tokens are limited like those in logins", async (t) => {
  const tokens = member();
  const guess = (index: number) =>
    accepts(tokens, member().issue({ ...password, secret: passwordBytes(`${index}`) }), password);
  for (let index = 0; index < 10; index++) t.notOk(await guess(index));
  await t.rejects(guess(10), { code: "ResourceExhausted" });
});
