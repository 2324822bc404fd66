import type { FreshAnswer } from "../../../client/replies.ts";
import { LEASES_REPLY_MAX } from "../../../core/base/limits.ts";
import { notFound } from "../../../core/base/program-error.ts";
import { allLeases } from "../../../core/calls/lease-lists.ts";
import { etcdLeaseId, showEtcdLeaseId } from "../../../core/kv/lease-id.ts";
import type { LeaseItem } from "../../../core/wire/reply-messages.ts";
import { showDuration } from "../../../system/text/duration.ts";
import { jsonBytes, showKey } from "../../../system/text/key-text.ts";
import type { Command, Run } from "../../shared/program/command.ts";
import { tableText } from "../../shared/program/output.ts";
import type { Json, Result } from "../../shared/program/result.ts";
import { withClient } from "../../shared/session/session.ts";
import {
  changeOptionsOf,
  jsonFreshness,
  leaseIdsIn,
  READ_OPTIONS,
  REPEAT_OPTIONS,
  readOptionsOf,
  ttlOf,
} from "../data/data-options.ts";

const ID = {
  id: { type: "string", describe: "the lease ID, in decimal or etcdctl's hexadecimal format" },
} as const;

/** `kvcli lease grant|keep-alive|revoke|ls|show`. */
export const leaseCommand: Command = {
  usage: "lease",
  describe: "manage leases",
  details: "All keys attached to a lease expire together unless it is kept alive.",
  commands: [
    {
      usage: "grant <ttl>",
      describe: "create a lease and print its id",
      positionals: { ttl: { type: "string", describe: "30s, 500ms, 1h" } },
      options: {
        ...REPEAT_OPTIONS,
        id: { type: "string", describe: "use this ID; exit with code 1 if it is already in use" },
      },
      examples: [["$0 lease grant 30s -o value", "only the id"]],
      run: grant,
    },
    {
      usage: "keep-alive <id>",
      aliases: ["keepalive"],
      describe: "renew a lease once for its full TTL",
      details: "Exits with code 1 if the lease has expired.",
      positionals: ID,
      options: REPEAT_OPTIONS,
      run: keepAlive,
    },
    {
      usage: "revoke <id>",
      describe: "revoke a lease and delete its keys",
      positionals: ID,
      options: REPEAT_OPTIONS,
      run: revoke,
    },
    { usage: "ls", describe: "list the leases", options: READ_OPTIONS, run: list },
    {
      usage: "show <id>",
      describe: "show a lease and its keys",
      details: "Exits with code 1 if the lease does not exist.",
      positionals: ID,
      options: READ_OPTIONS,
      run: show,
    },
  ],
  examples: [
    ["$0 lease grant 30s", "lease 7  ttl=30s"],
    ["$0 put app/worker up --lease 7", "create a key that expires with the lease"],
  ],
};

async function grant(run: Run): Promise<Result> {
  const ttlMs = ttlOf(run.args.text("ttl"), "<ttl>");
  const wanted = run.args.optionalText("id");
  const id = wanted === undefined ? {} : leaseIdsIn(wanted);
  const options = { ...changeOptionsOf(run.args), ttlMs, ...id };
  const { leaseId, revision, servedBy } = await withClient(run, (client) => client.grantLease(options));
  return {
    kind: "lease",
    json: { id: leaseId, ttl_ms: ttlMs, revision, served_by: servedBy },
    text: `lease ${leaseId}  ttl=${showDuration(ttlMs)}\n`,
    value: `${leaseId}\n`,
  };
}

async function keepAlive(run: Run): Promise<Result> {
  const id = leaseIdsIn(run.args.text("id")).leaseId;
  const options = changeOptionsOf(run.args);
  const reply = await withClient(run, (client) => client.keepLeaseAlive(id, options));
  const { ttlMs, revision, servedBy } = reply;
  return {
    kind: "lease",
    json: { id, ttl_ms: ttlMs, revision, served_by: servedBy },
    text: `lease ${id}  ttl=${showDuration(ttlMs)}\n`,
    value: `${ttlMs}\n`,
  };
}

async function revoke(run: Run): Promise<Result> {
  const id = leaseIdsIn(run.args.text("id")).leaseId;
  const options = changeOptionsOf(run.args);
  const reply = await withClient(run, (client) => client.revokeLease(id, options));
  const { revision, count, more, servedBy } = reply;
  const remainder = more ? ", the others follow" : "";
  return {
    kind: "revoke",
    json: { id, deleted: count, more, revision, served_by: servedBy },
    text: `lease ${id} revoked  rev=${revision}  deleted=${count}${remainder}\n`,
    value: `${count}\n`,
  };
}

async function list(run: Run): Promise<Result> {
  const answers: FreshAnswer[] = [];
  const leases = await withClient(run, (client) =>
    allLeases(async (from) => {
      const page = await client.leases({ from, limit: LEASES_REPLY_MAX, ...readOptionsOf(run) });
      answers.push(page);
      return page;
    }),
  );
  return {
    kind: "leases",
    json: {
      count: leases.length,
      leases: leases.map(jsonLease),
      ...jsonFreshness(...answers),
    },
    text: leaseTable(run, leases),
    value: leases.map(({ id }) => `${id}\n`).join(""),
  };
}

async function show(run: Run): Promise<Result> {
  const id = leaseIdsIn(run.args.text("id")).leaseId;
  const answer = await withClient(run, (client) => client.lease(id, readOptionsOf(run)));
  const { lease } = answer;
  if (lease === undefined) {
    throw notFound(`lease ${id}: not found`, { lease: id }, "lease_not_found");
  }
  return {
    kind: "lease",
    json: {
      ...jsonLease(lease),
      keys: lease.keys.map((key) => jsonBytes("key", key)),
      more: lease.keys.length < lease.keyCount,
      ...jsonFreshness(answer),
    },
    text: [leaseTable(run, [lease]), lease.keys.map((key) => `${showKey(key)}\n`).join("")],
    value: `${lease.timeLeftMs}\n`,
  };
}

/** Includes a column of etcd lease IDs if any differ from the kvd IDs. */
function leaseTable(run: Run, leases: readonly LeaseItem[]): ReturnType<typeof tableText> {
  const hasWideIds = leases.some(({ wideLeaseId }) => wideLeaseId !== undefined);
  const rows = leases.map(({ id, ttlMs, timeLeftMs, keyCount, wideLeaseId }) => [
    `${id}`,
    showDuration(ttlMs),
    showDuration(timeLeftMs),
    `${keyCount}`,
    ...(hasWideIds ? [showEtcdLeaseId(etcdLeaseId({ leaseId: id, wideLeaseId }))] : []),
  ]);
  return tableText(run, ["LEASE", "TTL", "LEFT", "KEYS", ...(hasWideIds ? ["ETCD"] : [])], rows);
}

function jsonLease({ id, ttlMs, timeLeftMs, keyCount, wideLeaseId }: LeaseItem): Json {
  return {
    id,
    ttl_ms: ttlMs,
    time_left_ms: timeLeftMs,
    key_count: keyCount,
    ...(wideLeaseId && { etcd_id: wideLeaseId }),
  };
}
