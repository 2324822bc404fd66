import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import * as owner from "../../../src/system/files/owner.ts";
import * as wholeFile from "../../../src/system/files/whole-file.ts";
import * as credentials from "../../../src/system/io/kernel/credentials.ts";
import { SYSTEM_BACKUP_DISK } from "../../../src/tools/backup/disk.ts";
import * as encryption from "../../../src/tools/backup/format/encryption.ts";
import { BackupWriter } from "../../../src/tools/backup/run/backup-writer.ts";
import * as confinement from "../../../src/tools/backup/run/confined-disk.ts";
import * as redaction from "../../../src/tools/diagnosis/redaction.ts";
import * as services from "../../../src/tools/migration/deployment/services.ts";
import { override } from "../../framework/override.ts";
import { type Mutant, testFile } from "./mutant.ts";

const by = (file: string) => ({ invariants: [], detectors: [testFile(file)] });
const BY_BACKUP = by("tools/backup/untrusted-directory");
/** This test needs root. */
const BY_OWNER = by("system/files/owner");

/** The rules for files that a less privileged party can read or write. */
export const FILE_TRUST_MUTANTS: readonly Mutant[] = [
  {
    name: "backup-skips-encryption",
    breaks: "an encrypted backup hides keys and values: its files are written unencrypted",
    ...BY_BACKUP,
    apply: () => override(encryption, "encrypting", (encrypting) => (_, write) => encrypting([], write)),
  },
  {
    name: "backup-trusts-recorded-recipients",
    breaks: "only the command line names recipients: the newest record does",
    ...BY_BACKUP,
    apply: () =>
      override(BackupWriter.prototype, "addGeneration", (add, writer) => (file, fill) => {
        const { recipients } = writer.read().newestRecord(() => undefined) ?? file;
        return add({ ...file, recipients }, fill);
      }),
  },
  {
    name: "backup-follows-links",
    breaks: "a backup changes nothing outside its directory: it follows symbolic links",
    ...BY_BACKUP,
    apply: () => override(confinement, "confinedDisk", () => () => SYSTEM_BACKUP_DISK),
  },
  {
    name: "root-keeps-its-rights",
    breaks: "root works in a node's directory as its owner: it stays root",
    ...BY_OWNER,
    apply: () => override(credentials, "switchUser", () => () => () => undefined),
  },
  {
    name: "root-reads-through-links",
    breaks: "a user's link does not make root read its own files: root follows it",
    ...BY_OWNER,
    apply: () => override(owner, "readOwned", () => (file, read) => read(file)),
  },
  {
    name: "root-trusts-pid-file",
    breaks: "a user's pid file names only that user's processes: it names any",
    ...BY_OWNER,
    apply: () => override(services, "processIn", () => (file) => JSON.parse(fs.readFileSync(file, "utf8"))),
  },
  {
    name: "backup-variables-unchecked",
    breaks: "the user kvd sets no variable for root: schedule-backup copies that user's words unchecked",
    ...by("packaging/schedule-backup"),
    apply() {
      const files: { readFileSync(path: string, encoding: "utf8"): string } = fs;
      override(files, "readFileSync", (read) => (path, encoding) => {
        const text = read(path, encoding);
        return `${path}`.endsWith("deb/schedule-backup") ? text.replace("reject() {", "$& return;") : text;
      });
      syncBuiltinESMExports();
    },
  },
  {
    name: "bundle-keeps-key-prefixes",
    breaks: "a support bundle has no keys: logged prefixes stay in it",
    ...by("cli/kvadm/commands/problems/bundle"),
    apply: () => override(redaction, "withoutKeyPrefixes", () => (text) => text),
  },
  {
    name: "token-rename-not-synced",
    breaks: "a new token survives a power failure: its directory is not synced",
    ...by("cli/kvadm/secrets/durable-token"),
    apply: () => override(wholeFile, "renameDurably", () => fs.promises.rename),
  },
];
