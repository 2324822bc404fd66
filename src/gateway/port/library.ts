import type { CallOptions } from "../../client/calls/call.ts";
import type { Calls } from "../../client/calls/calls.ts";
import { Directory } from "../../client/calls/directory.ts";
import { MapFetcher } from "../../client/calls/map-fetcher.ts";
import { MOVED_RETRY_MS } from "../../client/calls/sections.ts";
import { groupOfTarget } from "../../client/calls/target.ts";
import { Client, type Seams } from "../../client/client.ts";
import type { Address } from "../../core/base/seams.ts";
import type { Answer } from "../../core/wire/port-codec.ts";
import type { Reply } from "../../core/wire/reply-messages.ts";
import type { CallStream, Sending } from "./call-stream.ts";

/** A socketless client that sends all requests over the stream to the node at this address. */
export function libraryOn(stream: CallStream, address: Address, seams: Seams): Client {
  const directory = new Directory([address]);
  // Only the root group's replies have `applied`. Every HTTP response identifies the leader.
  const learnLeader = ({ applied, leader }: Answer): void => {
    if (applied > 0 && leader?.name !== directory.leader?.name)
      directory.leader = leader && Object.assign(directory.add(leader), { name: leader.name });
  };
  const sendingOf = (options: CallOptions): Sending => ({
    changes: options.changes,
    timeoutMs: options.timeoutMs,
    giveUpMs: options.giveUpMs,
    requester: options.requester,
    memory: options.memory,
    request(id, timeoutMs) {
      const { target, reader } = options;
      const group = groupOfTarget(target, directory.shards.map);
      return Object.assign({ group, scope: target.scope, reader }, options.request(id, timeoutMs));
    },
    repeatInMs(refusal, answer) {
      learnLeader(answer);
      if (options.renewAfter?.(refusal)) return 0;
      if (refusal.code !== "moved") return undefined;
      maps.fetch(seams.clock.nowMs());
      return typeof options.target.group === "function" ? MOVED_RETRY_MS : undefined;
    },
    settle(answer) {
      learnLeader(answer);
      options.settle(answer as Reply);
    },
    fail: (failure) => options.fail(failure),
  });
  const calls: Calls = {
    directory,
    time: stream.time,
    get token() {
      return stream.token;
    },
    get clusterId() {
      return stream.clusterId;
    },
    // A restore requires stopping the node, which also stops its gateway.
    restoreListeners: new Set(),
    start: (options) => stream.start(sendingOf(options)),
    abandon: stream.abandon.bind(stream),
    noteWait: (sender, waitedMs) => stream.noteWait(sender, waitedMs),
    close: () => stream.close(),
  };
  const maps = new MapFetcher(calls);
  return new Client({ endpoints: [address] }, { ...seams, calls });
}
