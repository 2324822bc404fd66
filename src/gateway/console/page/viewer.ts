import { createContext } from "preact";
import { useContext } from "preact/hooks";
import { present } from "../../../core/base/assert.ts";
import type { Api } from "../api.ts";
import type { SessionReport } from "../reports.ts";

/** The authenticated console user. */
export interface Viewer extends SessionReport {
  readonly api: Api;
  /** The prefixes that the user may read. The empty one stands for all keys. */
  readonly prefixes: readonly Uint8Array[];
  /** The first of them, which a view of one prefix shows by default. */
  readonly root: Uint8Array;
  /** Where the tree and the search begin: a prefix of every key that the user may read. */
  readonly treeRoot: Uint8Array;
  readonly signOut: (reason?: string) => void;
}

export const ViewerContext = createContext<Viewer | undefined>(undefined);

export function useViewer(): Viewer {
  return present(useContext(ViewerContext), "the viewer is authenticated");
}
