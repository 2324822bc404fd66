import { readFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { REPOSITORY } from "../../framework/repository.ts";
import { MUTANTS } from "./catalogue.ts";

/** For each attacker in SECURITY.md, what it cannot do, and the mutants that would let it. */
const CONTRACT: Record<string, Record<string, readonly string[]>> = {
  "someone on the network": {
    "read traffic": ["traffic-not-encrypted"],
    "alter it": ["tag-not-checked"],
    "replay it": ["replay-taken", "ephemeral-key-reused", "replayed-hello-recorded"],
  },
  "a client that a gateway [relays](docs/guides/remote-access.md)": {
    "send to anything but a member": ["relay-takes-any-id"],
    "act as a member or as a process on its host": [
      "relayed-client-is-member",
      "hello-hides-behind-data",
      "relayed-client-is-local",
    ],
    "claim another address": ["relay-passes-wrapped-hellos"],
    "exceed the gateway's memory": ["relay-ignores-memory"],
  },
  "a proxy that ends TLS for such a client": {
    "read or alter its requests": ["traffic-not-encrypted", "tag-not-checked"],
    "obtain its key": ["traffic-not-encrypted"],
  },
  "a web page": {
    "use the relay through a visitor's browser, even of an unencrypted cluster": ["relay-admits-pages"],
  },
  "a principal": {
    "exceed its permissions": ["right-not-checked", "prefix-not-checked"],
    "take the connections that members and admins need": [
      "principals-share-one-quota",
      "hellos-share-one-rate",
    ],
  },
  "a revoked principal or admin, or the holder of a rotated key": {
    "read later writes": ["revocation-ignored", "recorder-ahead-of-rights"],
    write: [
      "fingerprint-ignored",
      "queued-write-not-rechecked",
      "http-outlives-rotation",
      "etcd-outlives-rotation",
    ],
    "change a node's keys, certificate or log, or the membership": ["operator-unconfirmed"],
  },
  "the holder of an expired key": { "use it, even after a restore": ["expiry-ignores-wall-clock"] },
  "a removed node": {
    "fetch later writes": ["cluster-key-grants-access", "announcement-ignored"],
    "feed data to a node that knows of the removal, under any identity": ["stranger-needs-no-approval"],
    "forge an etcd login token": ["login-secret-unchecked"],
    "use its backup key": ["backup-key-outlives-member"],
    "authenticate as a client with the certificate that kvadm gave it": ["node-certificate-is-client"],
  },
  "someone who steals a member's keys": {
    "decrypt traffic that was recorded earlier": [
      "members-lack-forward-secrecy",
      "clients-lack-forward-secrecy",
    ],
  },
  "the reader of a backup": {
    "read an encrypted backup without its private key": ["backup-skips-encryption"],
  },
  "the writer of a backup": {
    "add a recipient or turn encryption off": ["backup-trusts-recorded-recipients"],
    "redirect writes or deletions through symbolic links": ["backup-follows-links"],
  },
  "the system user `kvd`": {
    "set variables for root's commands": ["backup-variables-unchecked"],
    "make kvd's commands write with root's privileges": ["root-keeps-its-rights"],
    "substitute root's files for the node's": ["root-reads-through-links"],
    "make those commands signal another user's process": ["root-trusts-pid-file"],
  },
};

t.test("every guarantee of SECURITY.md has a mutant", async (t) => {
  const text = readFileSync(join(REPOSITORY, "SECURITY.md"), "utf8");
  const rows = /^\| attacker \|.*?\n\n/ms.exec(text)![0].trim().split("\n").slice(2);
  t.strictSame(
    rows.map((row) => row.slice(2).split(" | ", 2)),
    Object.entries(CONTRACT).map(([attacker, claims]) => [attacker, Object.keys(claims).join("; ")]),
  );
});

t.test("each of those mutants exists, and a test file has to catch it", async (t) => {
  const tested = MUTANTS.filter(({ detectors }) => detectors.some(({ kind }) => kind === "test")).map(
    ({ name }) => name,
  );
  const named = Object.values(CONTRACT).flatMap((claims) => Object.values(claims).flat());
  t.strictSame(
    named.filter((name) => !tested.includes(name)),
    [],
  );
});
