import { execFileSync } from "node:child_process";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import t from "tap";
import { type Aead, CIPHERS } from "../../../src/core/base/seams.ts";
import { passesSelfTest } from "../../../src/system/io/cipher-self-test.ts";
import { NodeAead } from "../../../src/system/io/ciphers.ts";
import { formatToken, newToken } from "../../../src/system/io/principal-token.ts";
import { USES_BEFORE_SODIUM } from "../../../src/system/io/sodium.ts";

const DEFECTS: Record<string, (aead: Aead) => Partial<Aead>> = {
  "accepts forgeries": (aead) => ({ open: (...args) => aead.open(...args) ?? new Uint8Array(0) }),
  "rejects everything": () => ({ open: () => undefined }),
  "ignores the header": (aead) => ({ open: (nonce, _, sealed) => aead.open(nonce, nonce, sealed) }),
  "ignores the nonce": (aead) => ({
    seal: (_, ...rest) => aead.seal(new Uint8Array(12), ...rest),
    open: (_, ...rest) => aead.open(new Uint8Array(12), ...rest),
  }),
};

for (const cipher of CIPHERS) {
  t.test(`${cipher} passes its self-test only if it works`, async (t) => {
    t.ok(passesSelfTest(cipher, (key) => new NodeAead(cipher, key)));
    for (const [name, defect] of Object.entries(DEFECTS)) {
      const create = (key: Uint8Array) =>
        Object.assign(new NodeAead(cipher, key), defect(new NodeAead(cipher, key)));
      t.notOk(passesSelfTest(cipher, create), name);
    }
  });
}

/** A process tests each cipher only once, so each case needs its own. */
function outputOf(script: string): string {
  const prelude = `const { SystemCrypto } = await import("../../../src/system/io/system-crypto.js");
    const [system, bytes] = [new SystemCrypto(), (count) => new Uint8Array(count)];`;
  const options = { cwd: import.meta.dirname, encoding: "utf8" } as const;
  return execFileSync(process.execPath, ["--input-type=module", "-e", prelude + script], options);
}

t.test("a runtime that skips the tag check gets no cipher and no encrypted client", async (t) => {
  const socket = createSocket("udp4");
  t.teardown(() => void socket.close());
  await once(socket.bind(0, "127.0.0.1"), "listening");
  const output = outputOf(`
    (await import("node:crypto")).Decipheriv.prototype.final = () => bytes(0);
    console.log(String(system.lacksChaCha));
    try { system.aead("aes-256-gcm", bytes(32)); } catch (error) { console.log(error.message); }
    const { openClient } = await import("../../../src/client/open.js");
    await openClient({ endpoints: ["127.0.0.1:${socket.address().port}"], key: "${formatToken(newToken("app"))}" })
      .then((client) => client.close(), (error) => console.log(error.message));`);
  t.match(output, /^true\n(.*aes-256-gcm failed its self-test.*\n){2}$/);
});

t.test("a libsodium that skips the tag check is not used", async (t) => {
  const output = outputOf(`
    (await import("sodium-native")).default.crypto_aead_chacha20poly1305_ietf_decrypt = () => {};
    const aead = system.aead("chacha20-poly1305", bytes(32));
    for (let count = 0; count < ${2 * USES_BEFORE_SODIUM}; count++)
      if (aead.open(bytes(12), bytes(12), bytes(30))) console.log("accepted");`);
  t.equal(output, "");
});
