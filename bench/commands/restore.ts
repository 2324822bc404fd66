import { rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { generateX25519Identity, identityToRecipient } from "age-encryption";
import { builtCheckout } from "../../test/framework/processes/checkout.ts";
import { REPOSITORY } from "../../test/framework/repository.ts";
import { median } from "../cluster/cell.ts";
import { settle } from "../cluster/deferred-work.ts";
import { commandLine, runCommand, whole } from "../command-line.ts";
import { DEFAULT_LOAD } from "../load/load.ts";
import { type KvadmRun, measureKvadm } from "../profile/kvadm-run.ts";
import { Report } from "../report/report.ts";
import type { Cluster } from "../systems/cluster.ts";
import { type Kvd, startKvd } from "../systems/kvd.ts";

const IDENTITY = await generateX25519Identity();
const COMMANDS = {
  "snapshot save": "saved.snap",
  "backup run": `--to backup --encrypt-to ${await identityToRecipient(IDENTITY)}`,
  "backup restore": "backup --identity identity --out restored.snap",
  "backup verify": "backup --identity identity",
};
const OUTPUTS = ["saved.snap", "backup", "restored.snap"];

interface Version {
  readonly checkout: string;
  readonly cluster: Cluster<Kvd>;
  readonly runs: (KvadmRun & { readonly command: string; readonly snapshotBytes: number })[];
}

await runCommand(async () => {
  const options = commandLine(
    "restore",
    "Saves a snapshot, then takes, restores and verifies an encrypted full backup.",
  )
    .option("keys", { type: "number", default: 250_000, describe: "the number of keys" })
    .option("value-bytes", { type: "number", default: 4096, describe: "the size of each value" })
    .option("rounds", { type: "number", default: 1, describe: "runs of each command; the median is shown" })
    .option("against", {
      type: "string",
      requiresArg: true,
      describe: "also measure this commit or built checkout",
    })
    .example("$0 --keys 1000000 --value-bytes 256 --against previous", "compare with the last release")
    .parseSync();
  const keys = whole("keys", options.keys, 100_000_000);
  const valueBytes = whole("value-bytes", options.valueBytes, 2 ** 20);
  const rounds = whole("rounds", options.rounds, 100);
  const checkouts = {
    kvd: REPOSITORY,
    ...(options.against && { baseline: await builtCheckout(options.against) }),
  };
  const versions: Version[] = [];
  for (const [name, checkout] of Object.entries(checkouts)) {
    console.error(`${name}: writing ${keys} keys`);
    const cluster = await startKvd({ name, checkout });
    await cluster.fill({ ...DEFAULT_LOAD, keys, valueBytes });
    await settle(cluster, true);
    writeFileSync(join(cluster.system.directory, "identity"), IDENTITY, { mode: 0o600 });
    versions.push({ checkout, cluster, runs: [] });
  }
  for (let round = 0; round < rounds; round++) {
    for (const [command, flags] of Object.entries(COMMANDS))
      for (const version of round % 2 === 0 ? versions : versions.toReversed())
        await measure(version, command, flags);
    for (const { cluster } of versions)
      for (const name of OUTPUTS) rmSync(join(cluster.system.directory, name), { recursive: true });
  }
  new Report("kvd: backup and restore", options).add({
    title: `${keys} values of ${valueBytes} bytes`,
    notes: [
      "Passes are bytes over the saved snapshot's size. They, the collections and the memory are kvadm's.",
    ],
    columns: {
      command: "command",
      system: "system",
      seconds: "seconds",
      ratio: "kvd / system",
      ownMiB: "peak MiB",
      hashPasses: "SHA-256 passes",
      checksumPasses: "CRC-32 passes",
      fullCollections: "full GCs",
    },
    rows: Object.keys(COMMANDS).flatMap((command) => {
      const rows = versions.map((version) => rowOf(version, command));
      return rows.map((row) => ({ ...row, ratio: rows[0] && rows[0].seconds / row.seconds }));
    }),
  });
});

async function measure({ checkout, cluster, runs }: Version, command: string, flags: string): Promise<void> {
  const { name, client, directory: cwd, endpoints, keyFile } = cluster.system;
  await settle(cluster, true);
  // Without a change, the node would serve its last snapshot again.
  await client.put("command", command);
  const env = { KVD_ENDPOINTS: endpoints.join(), KVD_KEY_FILE: keyFile };
  const run = await measureKvadm(checkout, `${command} ${flags}`.split(" "), { cwd, env });
  console.error(`${name}: ${command} took ${run.seconds.toFixed(1)} s`);
  runs.push({ ...run, command, snapshotBytes: statSync(join(cwd, "saved.snap")).size });
}

function rowOf({ cluster, runs }: Version, command: string) {
  const typical = (field: keyof KvadmRun | "snapshotBytes"): number =>
    median(runs.filter((run) => run.command === command).map((run) => run[field]));
  return {
    command,
    system: cluster.system.name,
    seconds: typical("seconds"),
    ownMiB: typical("ownMiB"),
    hashPasses: typical("hashedBytes") / typical("snapshotBytes"),
    checksumPasses: typical("checksummedBytes") / typical("snapshotBytes"),
    fullCollections: typical("fullCollections"),
  };
}
