import { equalBytes } from "../../../core/base/bytes.ts";
import { failure } from "../../../core/base/errors.ts";
import type { LinkId } from "../../../core/transport/service.ts";
import type { ReplyBody } from "../../../core/wire/reply-messages.ts";
import type { Request, SnapshotRequest } from "../../../core/wire/request-messages.ts";
import type { SnapshotManifest } from "../../storage/snapshot.ts";
import type { LinkSources } from "../access/link-sources.ts";
import type { GroupBase } from "../replica/context.ts";
import type { SnapshotMaker } from "./snapshot-maker.ts";

/** An operator's download is considered abandoned after this idle time, and the snapshot may be replaced. */
const SAVING_MS = 30_000;

export type SaverRequest = Extract<Request, { kind: "snapshot" | "chunk" }>;

/** The time of an operator's request. */
export interface RequestTime {
  /** Monotonic. */
  readonly nowMs: number;
  /** Cluster time. */
  readonly timeMs: number;
}

interface Context extends Pick<GroupBase, "consensus" | "snapshotStorage" | "state"> {
  readonly sources: LinkSources;
}

/**
 * Serves snapshot downloads to operators. The snapshot is not replaced during a download. No log is kept for them,
 * since a cluster restored from the snapshot does not continue this one.
 */
export class SnapshotSavers {
  readonly #context: Context;
  readonly #maker: Pick<SnapshotMaker, "want" | "hasSpace" | "limit">;
  /** The time of the last request on each link. */
  readonly #asked = new Map<LinkId, number>();

  constructor(context: Context, maker: Pick<SnapshotMaker, "want" | "hasSpace" | "limit">) {
    this.#context = context;
    this.#maker = maker;
  }

  answer(link: LinkId, request: SaverRequest, time: RequestTime): ReplyBody {
    return request.kind === "snapshot"
      ? this.#offer(link, request, time)
      : this.#chunk(link, request, time.nowMs);
  }

  /** Whether an operator is saving the snapshot, which must not be replaced meanwhile. */
  isSaving(nowMs: number): boolean {
    for (const [link, askedMs] of this.#asked)
      if (nowMs - askedMs >= SAVING_MS || !this.#context.sources.isUp(link)) this.#asked.delete(link);
    return this.#asked.size > 0;
  }

  #offer(link: LinkId, request: SnapshotRequest, { nowMs, timeMs }: RequestTime): ReplyBody {
    const { snapshotStorage, state, consensus } = this.#context;
    const { least, maxAgeMs } = request;
    const { latest, isWriting } = snapshotStorage;
    if (latest !== undefined && (latest.watermark >= least || isYoung(latest, timeMs, maxAgeMs))) {
      // The next snapshot would replace this one while it is being saved.
      if (isWriting) return { kind: "snapshot", offered: undefined };
      if (latest.chunks > 0) this.#asked.set(link, nowMs);
      const { encoded: manifest, hash, chunks } = latest;
      return { kind: "snapshot", offered: { manifest, hash, chunks } };
    }
    if (state.isLost || consensus.view.chosen < least) {
      const reason = failure(
        "behind",
        "not_applied",
        "this node has not reached the requested slot yet; try another node",
      );
      return { kind: "failure", failure: reason };
    }
    if (!this.#maker.hasSpace) {
      const { limit } = this.#maker;
      const message =
        limit !== undefined
          ? `this node cannot write a snapshot: ${limit}`
          : "this node's disk has insufficient space for a new snapshot: free space on it, try another node, or accept an older snapshot";
      return { kind: "failure", failure: failure("no_space", "not_applied", message) };
    }
    this.#maker.want(least);
    state.hurryTo(least);
    return { kind: "snapshot", offered: undefined };
  }

  #chunk(link: LinkId, { hash, index }: Extract<Request, { kind: "chunk" }>, nowMs: number): ReplyBody {
    const { snapshotStorage } = this.#context;
    const { latest } = snapshotStorage;
    if (latest === undefined || !equalBytes(latest.hash, hash) || index >= latest.chunks) {
      return { kind: "chunk", content: undefined };
    }
    this.#asked.set(link, nowMs);
    // No request follows the last chunk.
    if (index === latest.chunks - 1) this.#asked.delete(link);
    return { kind: "chunk", content: snapshotStorage.readChunk(index) };
  }
}

/** Whether the snapshot includes every change older than `maxAgeMs`. */
function isYoung({ machine }: SnapshotManifest, timeMs: number, maxAgeMs: number): boolean {
  return maxAgeMs > 0 && machine.timeMs >= timeMs - maxAgeMs;
}
