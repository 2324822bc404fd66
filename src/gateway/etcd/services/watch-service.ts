import type { EtcdApi, Service } from "./service.ts";
import { Feeds } from "./watch/feeds.ts";
import { ProgressTimer } from "./watch/progress-timer.ts";
import { checkedRequests } from "./watch/requests.ts";
import { type WatchLimits, WatchStream } from "./watch/stream.ts";

const LIMITS: WatchLimits = {
  // The Go client multiplexes all watches on one stream. Each uses about 1 KB.
  streamWatchesMax: 20_000,
  etcdWatchesMax: 100_000,
  // Only deleting many large values approaches this limit.
  revisionBytesMax: 64 * 2 ** 20,
  catchUpsMax: 4,
  // Matches the interval that kubeadm configures for etcd.
  progressMs: 5_000,
};

export function watchService(api: EtcdApi, limits = LIMITS): Service<"Watch"> {
  const shared = {
    feeds: new Feeds(api),
    limits,
    progressTimer: new ProgressTimer(api.timers, limits.progressMs),
  };
  return {
    Watch: (requests, call) =>
      new WatchStream(api, shared, call).run(checkedRequests(requests, call, api.timers)),
  };
}
