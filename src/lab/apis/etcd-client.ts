import type { WatchEvent } from "../../client/replies.ts";
import { present } from "../../core/base/assert.ts";
import { prefixEnd } from "../../core/base/bytes.ts";
import { compacted, failure, KvdError } from "../../core/base/errors.ts";
import type { KeyRecord } from "../../core/kv/key-record.ts";
import { keyText, textBytes } from "../../core/kv/key-text.ts";
import { leaseIdsOf } from "../../core/kv/lease-id.ts";
import type { MethodName, RequestOf, ResponseOf } from "../../system/etcd-protocol/grpc-client.ts";
import type { Event, KeyValue, ResponseHeader } from "../../system/etcd-protocol/messages.generated.ts";
import type { Acquired, Cleared, Listed, Swap, Swapped } from "../oracles/api-answers.ts";
import { demand } from "../oracles/violation.ts";
import { asRefusal } from "../workload/retries.ts";
import { type Api, CUT_CHANCE, drawTimeoutMs, isOneKey, RESUME_MS, STREAM_TIMEOUT_MS } from "./api.ts";
import { type ApiCaller, onlyReply } from "./connection.ts";
import { responsesOf } from "./etcd-requests.ts";

const LIST_LIMITS = [0, 0, 3, 10] as const;

/** A client of the etcd API. Like etcd's Go client, it resumes watches, and repeats no write. */
export class EtcdClient implements Api {
  readonly name = "etcd";
  readonly #caller: ApiCaller;

  constructor(caller: ApiCaller) {
    this.#caller = caller;
  }

  async get(key: string): ReturnType<Api["get"]> {
    const response = await this.#send("KV.Range", { key: textBytes(key) });
    const [kv] = response.kvs;
    return { record: kv && recordOf(kv), revision: revisionOf(response) };
  }

  async put(key: string, value: Uint8Array): ReturnType<Api["put"]> {
    const response = await this.#send("KV.Put", { key: textBytes(key), value, prevKv: true });
    const revision = revisionOf(response);
    const { createRevision = revision, version = 0 } = response.prevKv ?? {};
    return { kind: "put", revision, createRevision, version: version + 1 };
  }

  async delete(key: string): ReturnType<Api["delete"]> {
    const response = await this.#send("KV.DeleteRange", {
      key: textBytes(key),
      prevKv: this.#caller.random.isLucky(0.5),
    });
    return { kind: "deleted", deleted: response.deleted === 1, revision: revisionOf(response) };
  }

  /** Like Kubernetes, it reads the later pages at the revision of the first. */
  async list(prefix: string, seen?: number): Promise<Listed> {
    const { random } = this.#caller;
    const range = { ...rangeOf(prefix), limit: random.pick(LIST_LIMITS) };
    const serializable = seen !== undefined && random.isLucky(0.5);
    let page = await this.#send("KV.Range", { ...range, serializable });
    if (serializable && revisionOf(page) < seen) return this.list(prefix);
    const [revision, kvs] = [revisionOf(page), [...page.kvs]];
    const { count } = page;
    while (page.more) {
      const key = Uint8Array.of(...present(kvs.at(-1), "a page that has more has a key").key, 0);
      page = await this.#send("KV.Range", { ...range, key, revision });
      demand(
        page.count === count - kvs.length,
        "I22 a count shows its revision",
        () => `${page.count} of ${count} keys follow ${kvs.length}`,
      );
      kvs.push(...page.kvs);
    }
    return { items: itemsOf(kvs), more: false, revision, count };
  }

  async swap({ guard, puts, deletes, prefix }: Swap): Promise<Swapped> {
    const range = { requestRange: rangeOf(prefix) };
    const response = await this.#send("KV.Txn", {
      compare: [{ key: textBytes(guard.key), target: "MOD", modRevision: guard.revision }],
      success: [
        ...puts.map(([key, value]) => ({ requestPut: { key: textBytes(key), value: textBytes(value) } })),
        ...deletes.map((key) => ({ requestDeleteRange: { key: textBytes(key) } })),
        range,
      ],
      // The node sends a page for each range with its reply, as far as they fit.
      failure: [{ requestRange: { key: textBytes(guard.key) } }, range],
    });
    const items = itemsOf(response.responses.at(-1)?.responseRange?.kvs ?? []);
    return { succeeded: response.succeeded, revision: revisionOf(response), items };
  }

  async clear(prefix: string): Promise<Cleared> {
    const response = await this.#send("KV.DeleteRange", {
      ...rangeOf(prefix),
      prevKv: this.#caller.random.isLucky(0.3),
    });
    return { deleted: response.deleted, revision: revisionOf(response) };
  }

  async *watch(prefix: string, from: number): AsyncGenerator<WatchEvent> {
    for (let next = from; ;) {
      try {
        for await (const event of this.#stream(prefix, next)) {
          yield event;
          next = Math.max(next, event.revision + 1);
        }
      } catch (thrown) {
        if (!asRefusal(thrown).failure.retryable) throw thrown;
        await this.#caller.host.sleep(RESUME_MS);
      }
    }
  }

  grant(leaseId: number, ttlMs: number): Promise<unknown> {
    return this.#send("Lease.LeaseGrant", { ID: BigInt(leaseId), TTL: Math.floor(ttlMs / 1000) });
  }

  async renew(leaseId: number): Promise<void> {
    const { TTL } = await this.#send("Lease.LeaseKeepAlive", { ID: BigInt(leaseId) });
    if (TTL === 0) throw new KvdError(failure("lease_not_found", "not_applied", "the lease has ended"));
  }

  revoke(leaseId: number): Promise<unknown> {
    return this.#send("Lease.LeaseRevoke", { ID: BigInt(leaseId) });
  }

  async acquire(name: string, leaseId: number): Promise<Acquired> {
    const request = { name: textBytes(name), lease: BigInt(leaseId) };
    if (this.#caller.random.isLucky(0.5)) {
      const response = await this.#send("Lock.Lock", request, true);
      return { name, leaseId, key: keyText(response.key), token: undefined, revision: revisionOf(response) };
    }
    const response = await this.#send("Election.Campaign", request, true);
    const { key, rev } = present(response.leader, "a campaign has a winner");
    return { name, leaseId, key: keyText(key), token: rev, revision: revisionOf(response) };
  }

  release({ name, key, token }: Acquired): Promise<unknown> {
    if (token === undefined) return this.#send("Lock.Unlock", { key: textBytes(key) }, true);
    return this.#send("Election.Resign", {
      leader: { name: textBytes(name), key: textBytes(key), rev: token },
    });
  }

  async *observe(name: string): AsyncGenerator<number> {
    const terms = { timeoutMs: STREAM_TIMEOUT_MS };
    for await (const { kv } of responsesOf(
      this.#caller,
      "Election.Observe",
      { name: textBytes(name) },
      terms,
    ))
      yield present(kv, "a leader has a key").createRevision;
  }

  async *#stream(prefix: string, startRevision: number): AsyncGenerator<WatchEvent> {
    const createRequest = {
      ...(isOneKey(prefix) ? { key: textBytes(prefix) } : rangeOf(prefix)),
      startRevision,
      prevKv: true,
      progressNotify: true,
      fragment: true,
    };
    // Kubernetes asks for progress to serve consistent lists from its cache.
    const asksForProgress = this.#caller.random.isLucky(0.5);
    const terms = {
      timeoutMs: STREAM_TIMEOUT_MS,
      ...(asksForProgress && { repeated: { progressRequest: {} } }),
    };
    let events: readonly Event[] = [];
    for await (const response of responsesOf(this.#caller, "Watch.Watch", { createRequest }, terms)) {
      const { created, canceled, compactRevision, cancelReason } = response;
      demand(
        !canceled || compactRevision > 0,
        "I22 only compacted revisions are refused",
        () => cancelReason,
      );
      if (canceled) throw new KvdError(compacted(startRevision, compactRevision));
      events = [...events, ...response.events];
      if (response.fragment) continue;
      if (!created && events.length === 0) yield { kind: "progress", revision: revisionOf(response) };
      for (const [at, event] of events.entries()) yield eventOf(event, events[at + 1]);
      events = [];
      if (this.#caller.random.isLucky(CUT_CHANCE)) return;
    }
  }

  #send<Name extends MethodName>(
    name: Name,
    request: RequestOf<Name>,
    mayBeLate = false,
  ): Promise<ResponseOf<Name>> {
    const terms = { timeoutMs: drawTimeoutMs(this.#caller), mayBeLate };
    return onlyReply(responsesOf(this.#caller, name, request, terms));
  }
}

function rangeOf(prefix: string): { readonly key: Uint8Array; readonly rangeEnd: Uint8Array } {
  const key = textBytes(prefix);
  return prefix === ""
    ? { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) }
    : { key, rangeEnd: present(prefixEnd(key), "a text has a successor") };
}

function revisionOf({ header }: { readonly header?: ResponseHeader | undefined }): number {
  return present(header, "a response has a header").revision;
}

function recordOf({ value, modRevision, createRevision, version, lease }: KeyValue): KeyRecord {
  return { value, modRevision, createRevision, version, leaseId: leaseIdsOf(lease).leaseId };
}

function itemsOf(kvs: readonly KeyValue[]): Listed["items"] {
  return kvs.map((kv) => ({ key: keyText(kv.key), record: recordOf(kv) }));
}

/** A response, with its fragments, has whole revisions. */
function eventOf({ type, kv, prevKv }: Event, next: Event | undefined): WatchEvent {
  const changed = present(kv, "an event has a key");
  const common = {
    key: changed.key,
    revision: changed.modRevision,
    previous: prevKv && recordOf(prevKv),
    endsRevision: next?.kv?.modRevision !== changed.modRevision,
    previousRevision: 0,
    time: undefined,
    author: undefined,
  };
  return type === "PUT"
    ? { ...common, kind: "put", record: recordOf(changed) }
    : { ...common, kind: "delete" };
}
