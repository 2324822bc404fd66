import { EMPTY_BYTES } from "../../../src/core/base/bytes.ts";
import * as versions from "../../../src/core/base/cluster-version.ts";
import * as outages from "../../../src/core/calls/outages.ts";
import { RIGHTS_CHANGED } from "../../../src/core/wire/port-codec.ts";
import { LocalNode } from "../../../src/gateway/etcd/server/local-node.ts";
import { Feed } from "../../../src/gateway/etcd/services/watch/feed.ts";
import { Feeds } from "../../../src/gateway/etcd/services/watch/feeds.ts";
import { RecentChanges } from "../../../src/gateway/etcd/services/watch/recent-changes.ts";
import { NodePort } from "../../../src/gateway/port/node-port.ts";
import * as retention from "../../../src/node/runtime/history/retention.ts";
import { GatewayCall, GatewayPort } from "../../../src/node/runtime/replies/gateway-port.ts";
import { Router } from "../../../src/node/runtime/requests/router.ts";
import { EtcdUpkeep } from "../../../src/node/runtime/writes/etcd-upkeep.ts";
import { override, overrideGetter } from "../../framework/override.ts";
import { type Mutant, testFile } from "./mutant.ts";

const STREAM = { invariants: [], detectors: [testFile("gateway/etcd/services/watch/stream")] };
const SERVER = { invariants: [], detectors: [testFile("gateway/etcd/server/listener-grpc.long")] };
const RIGHTS = { invariants: [49], detectors: [testFile("lab/rights-trial")] };
const UPKEEP = { invariants: [], detectors: [testFile("node/runtime/writes/etcd-upkeep")] };

/** The promises of the etcd API to watches and leases. */
export const ETCD_API_MUTANTS: readonly Mutant[] = [
  {
    name: "leases-share-revision",
    breaks: "the leases that expire in one slot end in one revision",
    invariants: [25],
    detectors: [testFile("lab/expiry-trial")],
    apply: () =>
      override(
        versions,
        "hasRule",
        (hasRule) => (version, rule) => rule !== "revision-per-lease" && hasRule(version, rule),
      ),
  },
  {
    name: "events-overtake-rights",
    breaks: "the gateway gets events before it learns of an earlier change of rights",
    ...RIGHTS,
    apply: () =>
      override(GatewayPort.prototype, "send", (send, port) => (head, body) => {
        port.context.gatewayStream?.send(head, body);
        send(RIGHTS_CHANGED, EMPTY_BYTES);
      }),
  },
  {
    name: "shard-events-unconfirmed",
    breaks: "the events of a shard go by the rights in a copy of home that is behind",
    ...RIGHTS,
    apply: () =>
      override(
        Router.prototype,
        "ask",
        (ask) => (request, onAnswer) =>
          ask(request.kind === "floor" ? { ...request, consistency: { level: "stale" } } : request, onAnswer),
      ),
  },
  {
    name: "etcd-skips-past",
    breaks: "a watch that starts in the past gets only new changes",
    ...STREAM,
    apply() {
      override(Feed.prototype, "add", (add) => (cursor, scope) => {
        add(cursor, scope);
        cursor.last = 0;
      });
    },
  },
  {
    name: "etcd-repeats-event",
    breaks: "a batch of events begins one revision too early",
    ...STREAM,
    apply() {
      override(
        RecentChanges.prototype,
        "between",
        (between) => (keys, from, upTo) => between(keys, from - 1, upTo),
      );
    },
  },
  {
    name: "port-repeats-part",
    breaks: "a node repeats a poll from its start, although the gateway has got a part of it",
    invariants: [],
    detectors: [testFile("gateway/port/node-port")],
    apply() {
      override(GatewayCall.prototype, "answer", (answer, call) => (reply, onSent) => {
        const { request } = call;
        const isSent = answer(reply, onSent);
        call.request = request;
        return isSent;
      });
    },
  },
  {
    name: "etcd-leaks-event",
    breaks: "a watch gets the changes of all keys of the shared feed",
    ...STREAM,
    apply() {
      const all = { start: "", end: undefined };
      override(RecentChanges.prototype, "between", (between) => (_, from, upTo) => between(all, from, upTo));
    },
  },
  {
    name: "etcd-watch-without-right",
    breaks: "a watch is created although its caller may not read its keys",
    ...STREAM,
    apply() {
      override(NodePort.prototype, "with", (bind) => (options) => bind({ ...options, rights: undefined }));
    },
  },
  {
    name: "etcd-watch-below-floor",
    breaks: "a watch starts below the revision that a client has compacted",
    ...STREAM,
    apply() {
      override(NodePort.prototype, "read", (read) => async (...asked) => ({
        ...(await read(...asked)),
        floor: 0,
      }));
    },
  },
  {
    name: "etcd-progress-before-events",
    breaks: "a progress response names a revision whose events are still to come",
    ...STREAM,
    apply: () => override(Feeds.prototype, "reach", () => () => true),
  },
  {
    name: "etcd-watch-ends-in-outage",
    breaks: "a stream of watches ends when the store cannot answer for a while",
    ...STREAM,
    apply: () => override(outages, "throughOutages", () => (read) => read()),
  },
  {
    name: "etcd-of-frozen-node-serves",
    breaks: "an etcd listener keeps its streams although its node does not answer",
    ...SERVER,
    apply: () => overrideGetter(LocalNode.prototype, "isSilent", () => false),
  },
  {
    name: "etcd-starts-with-no-leader",
    breaks: "a node that waits for its first leader makes clients give up their watches",
    ...SERVER,
    apply: () => overrideGetter(LocalNode.prototype, "hasHadLeader", () => true),
  },
  {
    name: "etcd-history-ages",
    breaks: "age discards the revision at which a quiet watch would resume",
    invariants: [],
    detectors: [testFile("node/runtime/history/retention")],
    apply: () =>
      override(retention, "needsOf", (needsOf) => (context) => ({
        ...needsOf(context),
        etcd: Number.POSITIVE_INFINITY,
      })),
  },
  {
    name: "etcd-revision-stays-compacted",
    breaks: "the current revision cannot be watched once all history is discarded",
    ...UPKEEP,
    apply() {
      override(EtcdUpkeep.prototype, "next", (next) => () => {
        const operation = next();
        return operation?.kind === "advance-revision" ? undefined : operation;
      });
    },
  },
  {
    name: "etcd-leases-not-restarted",
    breaks: "a new leader leaves a lease only the rest of its time",
    ...UPKEEP,
    apply: () => override(EtcdUpkeep.prototype, "onLeading", () => () => undefined),
  },
];
