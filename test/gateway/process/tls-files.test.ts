import { chmodSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, truncateSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import t from "tap";
import { ProgramError } from "../../../src/core/base/program-error.ts";
import type { Timers } from "../../../src/core/base/seams.ts";
import { readTls, watchTls } from "../../../src/gateway/process/tls-files.ts";
import { flawOf } from "../../../src/system/certificates/files.ts";
import { TEST_CERT, TEST_KEY } from "../../framework/certificates/certificate.ts";
import { issue, revocationList } from "../../framework/certificates/site.ts";

const dir = mkdtempSync(join(tmpdir(), "kvd-tls-test-"));
t.teardown(() => rmSync(dir, { recursive: true, force: true }));
const paths = { cert: join(dir, "cert.pem"), key: join(dir, "key.pem") };

function write(cert: string, key: string): void {
  writeFileSync(paths.cert, cert);
  writeFileSync(paths.key, key, { mode: 0o600 });
}

t.test("a certificate and its key are read, and a mismatch is explained", async (t) => {
  t.throws(() => readTls(paths), { code: "tls", message: /cannot read '.*cert\.pem': ENOENT/ });
  write(TEST_CERT, TEST_KEY);
  t.same(readTls(paths), { cert: TEST_CERT, key: TEST_KEY });
  write(TEST_CERT, "no key");
  t.throws(() => readTls(paths), ProgramError);
  t.throws(() => readTls(paths), { message: /not a certificate and its key/ });
  write(TEST_CERT, TEST_KEY);
  chmodSync(paths.key, 0o644);
  t.throws(() => readTls(paths), { message: /is world-readable; chmod o=/ });
  chmodSync(paths.key, 0o640);
  t.same(readTls(paths).key, TEST_KEY, "a group may");
});

t.test("a new pair is loaded once it stops changing, and a bad one is reported once", async (t) => {
  write(TEST_CERT, TEST_KEY);
  let look = (): void => undefined;
  const every: Timers["every"] = (_ms, action) => {
    look = action;
    return { cancel: () => undefined };
  };
  const timers = { every, after: () => ({ cancel: () => undefined }), soon: () => undefined };
  const pairs: string[] = [];
  const problems: string[] = [];
  watchTls(paths, timers, {
    pair: readTls(paths),
    onListProblem: () => t.fail("there is no list"),
    onPair: ({ cert }) => pairs.push(cert),
    onProblem: (message) => problems.push(message),
  });
  const looks = (): void => {
    for (let count = 0; count < 4; count++) look();
  };
  looks();
  t.same([pairs.length, problems.length], [0, 0], "nothing new");
  write(`${TEST_CERT}\n`, TEST_KEY);
  look();
  t.equal(pairs.length, 0, "the key may follow yet");
  looks();
  t.same(pairs, [`${TEST_CERT}\n`]);
  rmSync(paths.key);
  looks();
  t.equal(problems.length, 1);
  write(TEST_CERT, TEST_KEY);
  looks();
  t.same(pairs.at(-1), TEST_CERT);
});

t.test("files that cannot be read are reported, and loaded once they can", async (t) => {
  write(TEST_CERT, TEST_KEY);
  let look = (): void => undefined;
  const every: Timers["every"] = (_ms, action) => {
    look = action;
    return { cancel: () => undefined };
  };
  const told: string[] = [];
  watchTls(
    paths,
    { every, after: every, soon: () => undefined },
    {
      pair: readTls(paths),
      onListProblem: () => t.fail("there is no list"),
      onPair: () => told.push("loaded"),
      onProblem: (message) => told.push(message),
    },
  );
  const after = (change: () => void): string => {
    change();
    for (let count = 0; count < 4; count++) look();
    return told.splice(0).join("\n");
  };
  const replaced = (make: () => void): string =>
    after(() => {
      rmSync(paths.key, { recursive: true });
      make();
    });
  // Unlike a directory without rights, a loop of links also stops root.
  t.match(
    replaced(() => symlinkSync(paths.key, paths.key)),
    /^cannot read '.*key\.pem': ELOOP$/,
  );
  t.match(
    replaced(() => mkdirSync(paths.key)),
    /^'.*' is not a regular file$/,
  );
  t.match(
    replaced(() => writeFileSync(paths.key, TEST_KEY, { mode: 0o604 })),
    /^'.*' is world-readable/,
  );
  t.equal(
    after(() => chmodSync(paths.key, 0o600)),
    "loaded",
  );
  t.match(
    after(() => truncateSync(paths.key, 2 ** 21)),
    /is larger than 1 MiB/,
  );
});

t.test(
  "an empty certificate and a file without authorities are refused, though TLS would take them",
  async (t) => {
    write("", TEST_KEY);
    t.throws(() => readTls(paths), { message: /not a certificate and its key/ });
    write(TEST_CERT, TEST_KEY);
    const ca = join(dir, "ca.pem");
    writeFileSync(ca, "not PEM");
    t.throws(() => readTls({ ...paths, ca }), { message: /ca\.pem' has no certificate in PEM form/ });
    writeFileSync(ca, TEST_CERT.replace(/\n.*\n/, "\n"));
    t.throws(() => readTls({ ...paths, ca }), { message: /ca\.pem' has a damaged certificate/ });
    writeFileSync(ca, `\ufeff${TEST_CERT.replaceAll("\n", "\r\n")}`);
    t.equal(readTls({ ...paths, ca }).ca, TEST_CERT, "BOM and CRLF");
  },
);

t.test("an expired certificate does not replace the one in use", async (t) => {
  const [good, expired] = [issue("server", "n1").pem, issue("server", "n1", undefined, -0.5).pem];
  t.equal(flawOf({ cert: good, key: good }), undefined);
  t.match(flawOf({ cert: expired, key: expired }), /^it expired on \d{4}-/);
  t.match(flawOf({ cert: good, key: expired }), /mismatch/);
});

t.test(
  "a revocation list counts as DER, as PEM and as bare base64, also as the second of a file",
  async (t) => {
    write(TEST_CERT, TEST_KEY);
    const crl = join(dir, "list");
    const lost = issue("client", "lost");
    const lists = [revocationList(issue("client", "other")), revocationList(lost)] as const;
    const pem = (list: Buffer) =>
      `-----BEGIN X509 CRL-----\n${list.toString("base64")}\n-----END X509 CRL-----\n`;
    for (const content of [
      Buffer.concat(lists),
      lists.map(pem).join(""),
      `${lists[1].toString("base64")}\n`,
    ]) {
      writeFileSync(crl, content);
      t.equal(readTls({ ...paths, crl }).revoked?.hasAnyOf([lost.certificate]), true);
    }
    writeFileSync(crl, Buffer.concat(lists).subarray(0, -9));
    t.throws(() => readTls({ ...paths, crl }), { message: /is not a complete revocation list/ });
  },
);

t.test(
  "an unusable certificate does not hold back a revocation, nor an unusable list a renewal",
  async (t) => {
    write(TEST_CERT, TEST_KEY);
    const files = { ...paths, crl: join(dir, "list") };
    const lost = issue("client", "lost");
    writeFileSync(files.crl, revocationList(issue("client", "other")));
    let look = (): void => undefined;
    const every: Timers["every"] = (_ms, action) => {
      look = action;
      return { cancel: () => undefined };
    };
    let pair = readTls(files);
    const listProblems: (string | undefined)[] = [];
    watchTls(
      files,
      { every, after: every, soon: () => undefined },
      {
        pair,
        onPair: (renewed) => {
          pair = renewed;
        },
        onProblem: () => undefined,
        onListProblem: (message) => listProblems.push(message),
      },
    );
    const settled = (cert: string, list: Buffer | string) => {
      write(cert, TEST_KEY);
      writeFileSync(files.crl, list);
      for (let count = 0; count < 4; count++) look();
      return [pair.cert, pair.revoked?.hasAnyOf([lost.certificate]), listProblems.splice(0)];
    };
    t.strictSame(settled("damaged", revocationList(lost, 1)), [TEST_CERT, true, [undefined]]);
    t.strictSame(settled(`${TEST_CERT}\n`, "damaged"), [
      `${TEST_CERT}\n`,
      true,
      [`'${files.crl}' has no revocation list in DER or PEM format; openssl ca -gencrl creates one`],
    ]);
  },
);
