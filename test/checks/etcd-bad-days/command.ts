import { copyFileSync, openSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { EtcdCluster } from "../../framework/etcd/etcd-cluster.ts";
import { buildWithEtcdClient, ETCD_PACKAGES, hasEtcdPackages } from "../../framework/etcd/go-client.ts";
import {
  CannotRunError,
  type Faults,
  onScratchCluster,
  runCheck,
  TEXTS,
  UsageError,
} from "../../framework/long-check.ts";
import {
  endChild,
  isInstalled,
  outputOf,
  scratchDirectory,
  startChild,
} from "../../framework/processes/processes.ts";
import { REPOSITORY } from "../../framework/repository.ts";
import { until } from "../../framework/until.ts";
import { etcdStore, kvdStore, type Store } from "./stores.ts";
import { AFTERWARDS, STORIES, type Story } from "./stories.ts";

const USAGE = `npm run check -- etcd-bad-days [--only STORY]...

Plays the same stories on three members of etcd and on three encrypted nodes of kvd, while etcd's Go
client holds watches, leases and a lock. Each step that succeeds on etcd must succeed on kvd. It takes the
etcd on the PATH, and lasts about four minutes.

The stories: ${Object.keys(STORIES).join(", ")}.`;

/** What both stores' clients share. */
interface Site {
  readonly program: string;
  readonly directory: string;
  readonly authority: string;
  readonly admin: string;
}

await runCheck({ usage: USAGE, options: { only: TEXTS } }, async ({ only }) => {
  for (const name of only) if (!(name in STORIES)) throw new UsageError(`there is no story ${name}`);
  if (!hasEtcdPackages() || !isInstalled("etcdctl"))
    throw new CannotRunError(`skipped: this needs Debian's ${ETCD_PACKAGES} etcd-client`);
  const program = join(scratchDirectory(), "client");
  await buildWithEtcdClient(join(REPOSITORY, "test/checks/etcd-bad-days/client.go"), program);
  console.log((await outputOf(["etcd", "--version"])).split("\n")[0]);
  const faults: string[] = [];
  for (const [name, story] of Object.entries(STORIES)) {
    if (only.length > 0 && !only.includes(name)) continue;
    console.log(name);
    faults.push(...(await compare(story, program)).map((fault) => `${name}: ${fault}`));
  }
  return faults;
});

function compare(story: Story, program: string): Promise<Faults> {
  const { kvd: startArguments = [], etcd: flags = [] } = story.flags ?? {};
  const options = { name: "etcd-bad-days", isEncrypted: true, hasEtcdApi: true, startArguments };
  return onScratchCluster(options, async (kvd, directory) => {
    const site = { program, directory, ...kvd.certificateFiles! };
    // etcd borrows a node's certificate.
    const tls = { authority: site.authority, own: join(directory, "etcd.pem") };
    copyFileSync(join(kvd.dir, "n1/tls.pem"), tls.own);
    const etcd = await EtcdCluster.up({ dir: directory, members: 3, tls, flags });
    const [onEtcd, onKvd] = await Promise.all([
      play(story, etcdStore(etcd, credentialsOf(site)), site),
      play(story, kvdStore(kvd), site),
    ]).finally(() => etcd.down());
    return onKvd.flatMap(({ step, outcome }, index) => {
      const reference = onEtcd[index]?.outcome;
      console.log(`  ${step.padEnd(28)} etcd: ${reference}  kvd: ${outcome}`);
      return reference === "ok" && outcome !== "ok" ? [`the client cannot ${step}: ${outcome}`] : [];
    });
  });
}

/** Returns each step of the client, with "ok" or its error. */
async function play(story: Story, store: Store, site: Site) {
  const log = join(site.directory, `${store.name}-client.log`);
  const child = startChild([site.program, site.authority, site.admin, ...store.urls], {
    stdio: ["pipe", "pipe", openSync(log, "w")],
  });
  const lines = createInterface({ input: child.stdout! })[Symbol.asyncIterator]();
  const taken: { readonly step: string; readonly outcome: string }[] = [];
  const client = async (...steps: string[]): Promise<void> => {
    for (const step of steps) {
      child.stdin?.write(`${step}\n`);
      const { done, value: outcome } = await lines.next();
      if (done) throw new Error(`the client ended at the step "${step}"; see ${log}`);
      taken.push({ step, outcome });
    }
  };
  try {
    await client("begin");
    await story.play({ store, leader: await until("a leader", () => leaderOf(store, site)), client });
    await client(...AFTERWARDS);
    return taken;
  } finally {
    await endChild(child);
  }
}

async function leaderOf({ urls }: Store, site: Site): Promise<number | undefined> {
  const table = await outputOf([
    "etcdctl",
    `--endpoints=${urls}`,
    ...credentialsOf(site),
    "endpoint",
    "status",
  ]);
  // The two flags of a row say whether the member leads, and whether it is a learner.
  const leader = table.split("\n").findIndex((row) => row.includes("true, false"));
  return leader < 0 ? undefined : leader;
}

function credentialsOf({ authority, admin }: Site): readonly string[] {
  return [
    `--cacert=${authority}`,
    `--cert=${admin}`,
    `--key=${admin}`,
    "--dial-timeout=1m",
    "--command-timeout=1m",
  ];
}
