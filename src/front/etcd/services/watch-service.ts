import type { EtcdApi, Service } from "./service.ts";
import { Feeds } from "./watch/feeds.ts";
import { ProgressTimer } from "./watch/progress-timer.ts";
import { checkedRequests } from "./watch/requests.ts";
import { type WatchLimits, WatchStream } from "./watch/stream.ts";

const LIMITS: WatchLimits = {
  // Go's client puts all of its watches on one stream. A watch takes about a kilobyte.
  streamWatchesMax: 20_000,
  etcdWatchesMax: 100_000,
  // Only deleting many large values approaches this limit.
  revisionBytesMax: 64 * 2 ** 20,
  catchUpsMax: 4,
  // kubeadm gives etcd the same interval.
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
