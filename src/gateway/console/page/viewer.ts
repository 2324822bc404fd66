import { createContext } from "preact";
import { useContext } from "preact/hooks";
import { present } from "../../../core/base/assert.ts";
import type { Api } from "../api.ts";
import type { SessionReport } from "../reports.ts";

/** The authenticated console user. */
export interface Viewer extends SessionReport {
  readonly api: Api;
  /** The key prefix that the user may access. */
  readonly root: Uint8Array;
  readonly signOut: (reason?: string) => void;
}

export const ViewerContext = createContext<Viewer | undefined>(undefined);

export function useViewer(): Viewer {
  return present(useContext(ViewerContext), "the viewer is authenticated");
}
