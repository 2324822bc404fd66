import t from "tap";
import { type GroupId, nodeId, ROOT_GROUP, slot } from "../../../../src/core/base/ids.ts";
import type { Principal } from "../../../../src/core/kv/access/principal.ts";
import type { Operation } from "../../../../src/core/kv/command.ts";
import { EMPTY_MAP } from "../../../../src/core/kv/shards/map.ts";
import type { Remote } from "../../../../src/core/transport/handshake/keyring.ts";
import type { LinkId } from "../../../../src/core/transport/service.ts";
import { decodeReply, decodeRequest, encodeRequest } from "../../../../src/core/wire/client-codec.ts";
import { encodeCommand } from "../../../../src/core/wire/commands/command-codec.ts";
import { encodeCallHead } from "../../../../src/core/wire/port-codec.ts";
import type { ReplyBody } from "../../../../src/core/wire/reply-messages.ts";
import type { Request } from "../../../../src/core/wire/request-messages.ts";
import { LINEARIZABLE } from "../../../../src/core/wire/request-messages.ts";
import type { NodeStatus } from "../../../../src/core/wire/status-messages.ts";
import { LinkRights } from "../../../../src/node/runtime/access/link-rights.ts";
import { Refusals } from "../../../../src/node/runtime/access/refusals.ts";
import { Roster } from "../../../../src/node/runtime/base/roster.ts";
import type { Group } from "../../../../src/node/runtime/groups/group.ts";
import type { HealthChecks } from "../../../../src/node/runtime/health/health-checks.ts";
import { Counters } from "../../../../src/node/runtime/metrics/counters.ts";
import { Replies } from "../../../../src/node/runtime/replies/replies.ts";
import { Relay } from "../../../../src/node/runtime/requests/relay.ts";
import { Router } from "../../../../src/node/runtime/requests/router.ts";
import type { EncodedCommand } from "../../../../src/node/runtime/writes/encoded-command.ts";
import { MemoryLevels } from "../../../../src/node/runtime/writes/memory-levels.ts";
import { SystemCrypto } from "../../../../src/system/io/system-crypto.ts";
import { fc } from "../../../framework/fast-check.ts";
import { request as anyRequest } from "../../../framework/fixtures/arbitraries.ts";
import { fakeContext } from "../../../framework/fixtures/fake-context.ts";
import { membershipOf } from "../../../framework/fixtures/paxos.ts";
import { text } from "../../../framework/fixtures/test-state.ts";

const CLIENT = 1 as LinkId;
const MEMBER = 2 as LinkId;
const LEADER = 3 as LinkId;
const VERIFIER = new Uint8Array(32);
const principal = (role: Principal["role"], prefix = ""): Principal => ({
  role,
  prefix: text(prefix),
  verifier: VERIFIER,
  former: undefined,
});

/** The router of one node, with a group that notes what it was asked to do, and does nothing. */
class Bench {
  readonly principals = new Map<string, Principal>([
    ["root", principal("admin")],
    ["web", principal("read-write", "app/")],
    ["eye", principal("read-only", "app/")],
    ["half", principal("admin", "app/")],
  ]);
  readonly done: { readonly what: string; readonly args: readonly unknown[] }[] = [];
  readonly answers: ReplyBody[] = [];
  readonly forwarded: Request[] = [];
  readonly lines: string[] = [];
  remote: Remote = { kind: "principal", id: "web", secret: VERIFIER };
  isLeading = true;
  nowMs = 0;
  /** The group whose keys decide the cost of a read. */
  stored: Group | undefined;
  readonly rights: LinkRights;
  readonly router: Router;

  constructor() {
    const note =
      (what: string) =>
      (...args: unknown[]) => {
        this.done.push({ what, args });
      };
    const sendMessage = (link: LinkId, payload: Uint8Array): boolean => {
      const reply = decodeReply(payload);
      const request = decodeRequest(payload);
      if (link === LEADER && typeof request !== "string") this.forwarded.push(request);
      else if (typeof reply !== "string") this.answers.push(reply.body);
      return true;
    };
    const transport = {
      sendMessage,
      measure: note("measure"),
      remoteOf: (link: LinkId) => this.remoteOf(link),
    };
    const bench = this;
    const clock = { nowMs: () => this.nowMs, wallMs: () => 0 };
    const counters = new Counters();
    const log = (_level: string, event: string): void => void this.lines.push(event);
    const refusals = new Refusals(clock, counters, log);
    const head = { applied: slot(1), revision: 1, leader: undefined };

    const replies = new Replies(fakeContext({ name: "n1", transport, counters, refusals }), head);
    const consensus = {
      get view() {
        const role = bench.isLeading ? "leader" : "follower";
        return { role, leader: LEADER, chosen: 1, firstKept: 1, ballot: 0 };
      },
      membership: membershipOf(3),
      changeRefusal: () => "busy",
    };
    const group = {
      id: ROOT_GROUP,
      voters: ["n1", "n2", "n3"],
      consensus,
      replies,
      handOver: note("hand-over"),
      step: note("step"),
      time: { timeMs: 1 },
      state: {
        hashes: { watermark: 1, at: () => undefined },
        machine: { expiries: { bytes: 0, growthBy: () => 0 } },
      },
      writes: { admit: note("admit"), lastRevisionAt: () => 1 },
      queries: { read: note("read"), watch: note("watch"), cancelWatch: () => undefined },
      snapshots: {
        refetch: note("refetch"),
        onShortening: note("shorten"),
        savers: { answer: note("save") },
      },
    } as unknown as Group;
    const membership = membershipOf(3);
    const bytes = new Uint8Array(32);
    const identity = {
      genesis: membership,
      node: nodeId(1),
      clusterId: bytes,
      incarnation: bytes,
      startCount: 1,
    };
    const roster = new Roster({}, membership);
    const peers = {
      linkTo: () => LEADER,
      provenMemberOf: (link: LinkId) => (link === MEMBER ? nodeId(2) : undefined),
    };
    this.rights = new LinkRights(
      { transport, roster, crypto: new SystemCrypto() },
      peers,
      {
        epoch: 0,
        get: (id) => this.principals.get(id),
        keysOf: (id) => (this.principals.has(id) ? [VERIFIER] : []),
      },
      { pairs: [], localPrincipal: { id: ".http" }, rootKeys: () => undefined, memberKeys: undefined },
    );
    const { rights } = this;
    const context = fakeContext({
      crypto: new SystemCrypto(),
      identity,
      name: "n1",
      clock,
      counters,
      transport,
      roster,
      peers,
      rights,
      storage: { logReader: () => ({ read: () => undefined }) },
      refusals,
      self: identity.node,
      replies,
      consensus: group.consensus,
      options: {},
      alarms: { clear: note("clear"), raise: note("raise") },
      resultLevels: new MemoryLevels(),
      expiryLevels: new MemoryLevels(),
    });
    const groups = {
      home: group,
      all: [],
      map: EMPTY_MAP,
      answering: [],
      isCurrent: false,
      salvage: () => undefined,
      get: () => this.stored,
      defragmenter: { request: () => undefined, canAwait: true },
      wake: () => group,
    };
    this.router = new Router(context, groups, new Relay(context, groups), {
      health: {} as HealthChecks,
      report() {
        note("status")();
        return {} as NodeStatus;
      },
    });
  }

  remoteOf(link: LinkId): Remote {
    return link === CLIENT ? this.remote : { kind: "node", key: VERIFIER, clusterKey: VERIFIER };
  }

  /** The outcome of a request from a client that skips its own checks. */
  ask(request: Request, link = CLIENT): "forbidden" | "done" | string {
    this.done.length = 0;
    this.answers.length = 0;
    try {
      this.router.onRequest(this.router.arrivalAt(link), encodeRequest(request));
    } catch (error) {
      // The bench lacks the parts that serve some requests, which only a request that was not refused can reach.
      return `let through, and failed with ${error}`;
    }
    const [answer] = this.answers;
    return answer?.kind === "failure" ? answer.failure.code : "done";
  }

  change(operation: Operation, forwardedFor?: string, link = CLIENT): string {
    const identity = { client: new Uint8Array(16), sequence: 1, acknowledged: 0, deadlineMs: 1 };
    const command = encodeCommand(identity, operation);
    const forWhom = forwardedFor === undefined ? {} : { principal: forwardedFor };
    return this.ask(
      { kind: "mutate", id: 1, timeoutMs: 1, command, forwarded: link === MEMBER, ...forWhom },
      link,
    );
  }

  get admitted(): Operation | undefined {
    return (this.done.find(({ what }) => what === "admit")?.args[1] as EncodedCommand | undefined)?.command
      .operation;
  }
}

const put = (key: string): Operation => ({ kind: "put", key: text(key), value: text("1"), previous: false });
const isHarmless = ({ kind }: Request): boolean => kind === "ping" || kind === "cancel";

t.test(
  "a burst of lists is measured over several iterations, and its small one is not taken for large",
  async (t) => {
    const bench = new Bench();
    const sizesIn = ({ start }: { start: Uint8Array }) => {
      bench.nowMs += 4;
      return [start.at(-1) === 0 ? 10 : 2 ** 20];
    };
    bench.stored = { state: { sizesIn } } as unknown as Group;
    const entered = t.capture(bench.router.admission, "enter", bench.router.admission.enter);
    const pages = { success: [], failure: [] };
    const head = encodeCallHead({
      timeoutMs: 60_000,
      sender: "web",
      connection: 1,
      forEtcd: false,
      pages,
      resultBytesMax: 0,
    });
    const page = {
      end: text("app0"),
      limit: 1000,
      bytesMax: 2 ** 20,
      keysOnly: false,
      consistency: LINEARIZABLE,
    };
    for (let id = 1; id <= 500; id++) {
      const start = text(id === 400 ? "app/\0" : "app/");
      bench.router.onCall(
        Buffer.concat([head, encodeRequest({ kind: "range", id, timeoutMs: 60_000, start, ...page })]),
      );
    }
    t.equal(bench.nowMs, 12);
    bench.ask({ kind: "range", id: 501, timeoutMs: 60_000, start: text("app/\0"), ...page });
    t.equal(bench.nowMs, 16, "another sender's list is measured at once");
    for (let tick = 0; tick < 200; tick++) {
      bench.router.run();
      bench.router.tick();
    }
    const jobs = entered.calls.map(({ args: [job] }) => job);
    t.equal(jobs.length, 501);
    t.same(
      jobs.filter((job) => !job.isLargeRead).map((job) => job.request.id),
      [501, 400],
    );
  },
);

t.test("every request of a revoked principal is refused", async (t) => {
  const bench = new Bench();
  bench.remote = { kind: "principal", id: "gone", secret: VERIFIER };
  const asked = new Set<string>();
  await fc.assert(
    fc.property(anyRequest, (request) => {
      if (isHarmless(request) || request.kind === "mutate") return;
      asked.add(request.kind);
      const outcome = bench.ask(request);
      if (outcome !== "forbidden" || bench.done.length > 0) throw new Error(`${request.kind}: ${outcome}`);
    }),
    { numRuns: 600 },
  );
  t.ok(asked.size >= 18, [...asked].join(" "));
  t.equal(bench.change(put("app/a")), "forbidden");
  t.same(bench.done, []);
});

t.test("not even an admin may write a note into the audit trail", async (t) => {
  const bench = new Bench();
  bench.remote = { kind: "principal", id: "root", secret: VERIFIER };
  t.equal(bench.change({ kind: "audit-note", notes: new Uint8Array(4) }), "forbidden");
  t.equal(bench.admitted, undefined);
});

t.test("administrative requests need an admin without a prefix", async (t) => {
  const bench = new Bench();
  const kinds = new Set<string>();
  await fc.assert(
    fc.property(anyRequest, fc.constantFrom("web", "eye", "half"), (request, id) => {
      bench.remote = { kind: "principal", id: "root", secret: VERIFIER };
      if (/^(?:mutate|get|range|history|watch|leases|floor|status|map)$/.test(request.kind)) return;
      if (bench.rights.refusal(CLIENT, request) !== undefined) throw new Error(`${request.kind} for root`);
      bench.remote = { kind: "principal", id, secret: VERIFIER };
      const outcome = bench.ask(request);
      if (isHarmless(request)) return;
      kinds.add(request.kind);
      if (outcome !== "forbidden" || bench.done.length > 0)
        throw new Error(`${request.kind} for ${id}: ${outcome}`);
    }),
    { numRuns: 600 },
  );
  t.ok(kinds.size >= 12, [...kinds].join(" "));
});

t.test("a read is allowed only if its whole range is within the prefix", async () => {
  const bench = new Bench();
  const key = fc.constantFrom("", "a", "app", "app.", "app/", "app/a", "app/zz", "app0", "b").map(text);
  const isInside = (bytes: Uint8Array): boolean => new TextDecoder().decode(bytes).startsWith("app/");
  const base = { id: 1, timeoutMs: 1, consistency: { level: "linearizable" } } as const;
  const page = { limit: 1, bytesMax: 1 };
  await fc.assert(
    fc.property(key, fc.option(key, { nil: undefined }), (start, end) => {
      // The first key beyond all that start with the prefix.
      const beyond = text("app0");
      const wanted = isInside(start) && end !== undefined && Buffer.compare(end, beyond) <= 0;
      const range = { kind: "range", ...base, ...page, start, end, keysOnly: false } as const;
      const watch = {
        kind: "watch",
        ...base,
        ...page,
        start,
        end,
        from: 1,
        skip: 0,
        previous: true,
        waitMs: 1,
      } as const;
      for (const request of [range, watch])
        if (bench.ask(request) !== (wanted ? "done" : "forbidden"))
          throw new Error(`${request.kind} ${start} ${end}`);
      const get = { kind: "get", ...base, key: start } as const;
      const history = { kind: "history", ...base, ...page, key: start, before: 0 } as const;
      for (const request of [get, history])
        if (bench.ask(request) !== (isInside(start) ? "done" : "forbidden"))
          throw new Error(`${request.kind} ${start}`);
    }),
    { numRuns: 500 },
  );
});

t.test("a write needs permission for its keys, and a restricted principal owns its leases", async (t) => {
  const bench = new Bench();
  t.equal(bench.change(put("app/a")), "done");
  t.match(bench.admitted, { kind: "put" });
  t.equal(bench.change(put("b")), "forbidden");
  t.equal(bench.change({ kind: "principal-revoke", id: "root" }), "forbidden");
  t.equal(bench.change({ kind: "lease-revoke", leaseId: 7, owner: "other" }), "done");
  t.match(bench.admitted, { kind: "lease-revoke", leaseId: 7, owner: "web" });
  bench.remote = { kind: "principal", id: "eye", secret: VERIFIER };
  t.equal(bench.change(put("app/a")), "forbidden");
  bench.remote = { kind: "principal", id: ".http", secret: VERIFIER };
  t.equal(bench.change({ kind: "lease-revoke", leaseId: 7, owner: "other" }), "done");
  t.match(bench.admitted, { owner: "other" }, "the HTTP interface speaks for others");
});

t.test("only members forward, and the leader checks the principal again", async (t) => {
  const bench = new Bench();
  t.equal(bench.change(put("b"), "web", MEMBER), "forbidden");
  t.equal(bench.change(put("app/b"), "web", MEMBER), "done");
  t.equal(bench.change(put("b"), undefined, MEMBER), "done", "for itself");
  bench.principals.set("web", { ...principal("read-write", "app/"), serial: 9 });
  t.equal(bench.change(put("app/b"), "web.9", MEMBER), "done");
  t.equal(bench.change(put("app/b"), "web.8", MEMBER), "forbidden", "an earlier principal with its id");
  t.equal(bench.change(put("app/b"), "gone", MEMBER), "forbidden");
  const command = new Uint8Array(1);
  const posed: Request = { kind: "mutate", id: 1, timeoutMs: 1, command, forwarded: true, principal: "root" };
  t.equal(bench.ask(posed), "unavailable", "a client that says that it forwards");
  t.same(bench.done, []);
});

t.test("a follower forwards the principal's id to the leader", async (t) => {
  const bench = new Bench();
  bench.isLeading = false;
  t.equal(bench.change(put("b")), "forbidden");
  t.same(bench.forwarded, []);
  bench.change(put("app/b"));
  t.match(bench.forwarded, [{ forwarded: true, principal: "web" }]);
  bench.remote = { kind: "principal", id: ".http", secret: VERIFIER };
  bench.change(put("b"));
  t.match(bench.forwarded[1], { forwarded: true, principal: undefined });
});

t.test("refusals are counted, and a flood of them logs only a few lines", async (t) => {
  const bench = new Bench();
  for (let times = 0; times < 50; times++) bench.change(put("b"));
  t.same(bench.lines, ["request_forbidden"]);
  bench.nowMs = 20_000;
  bench.change(put("b"));
  t.equal(bench.lines.length, 2);
});

t.test("a link that was opened with an outdated secret has no permissions", async (t) => {
  const bench = new Bench();
  t.equal(bench.change(put("app/a")), "done");
  bench.remote = { kind: "principal", id: "web", secret: new Uint8Array(32).fill(9) };
  t.equal(bench.change(put("app/a")), "forbidden");
});

t.test("a dropped group's requests fail with moved, even if the root group stamps no time", async (t) => {
  const { router, answers } = new Bench();
  router.onRequest(
    router.arrivalAt(CLIENT),
    encodeRequest({
      kind: "get",
      id: 1,
      timeoutMs: 1,
      key: text("app/a"),
      consistency: LINEARIZABLE,
      group: 7 as GroupId,
    }),
  );
  t.match(answers, [{ failure: { code: "moved" } }]);
});

t.test("a malformed command is refused before anything is done", async (t) => {
  const bench = new Bench();
  bench.ask({ kind: "mutate", id: 1, timeoutMs: 1, command: Uint8Array.of(255), forwarded: false });
  t.match(bench.answers, [{ failure: { outcome: "not_applied", message: /the command is malformed/ } }]);
  t.same([bench.done, bench.forwarded], [[], []]);
});
