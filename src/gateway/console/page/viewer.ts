import { createContext } from "preact";
import { useContext } from "preact/hooks";
import { present } from "../../../core/base/assert.ts";
import { EMPTY_BYTES } from "../../../core/base/bytes.ts";
import type { Clock } from "../../../core/base/seams.ts";
import { Api } from "../api.ts";
import { type KeyRange, partsWithin, prefixesOf, rangesOf } from "../key-ranges.ts";
import type { SessionReport } from "../reports.ts";

/** The authenticated console user. */
export interface Viewer extends Pick<SessionReport, "node" | "version" | "principal" | "isAdmin"> {
  readonly api: Api;
  readonly readable: readonly KeyRange[];
  /** Only readable keys, because every write of the console compares the key with its preview. */
  readonly writable: readonly KeyRange[];
  /** The prefixes that the user may read. The empty one stands for all keys. */
  readonly prefixes: readonly Uint8Array[];
  /** The first of them, which a view of one prefix shows by default. */
  readonly root: Uint8Array;
  /** Where the tree and the search begin: a prefix of every key that the user may read. */
  readonly treeRoot: Uint8Array;
  /** The node's time, from which "ago" counts. The browser's clock may be wrong. */
  readonly now: () => Date;
  readonly signIn: (token: string) => Promise<void>;
  readonly signOut: (reason?: string) => void;
}

export const ViewerContext = createContext<Viewer | undefined>(undefined);

export function useViewer(): Viewer {
  return present(useContext(ViewerContext), "the viewer is authenticated");
}

/** `session` has just arrived. */
export function viewerOf(
  session: SessionReport,
  token: string | undefined,
  clock: Pick<Clock, "wallMs">,
): Omit<Viewer, "signIn" | "signOut"> {
  const readable = rangesOf(session.readable);
  const prefixes = prefixesOf(readable);
  const root = prefixes[0] ?? EMPTY_BYTES;
  const aheadMs = session.wallMs - clock.wallMs();
  return {
    ...session,
    api: new Api(location.href, token, readable),
    readable,
    writable: rangesOf(session.writable).flatMap((range) => partsWithin(readable, range)),
    prefixes,
    root,
    treeRoot: readable.length === 1 ? root : EMPTY_BYTES,
    now: () => new Date(clock.wallMs() + aheadMs),
  };
}
