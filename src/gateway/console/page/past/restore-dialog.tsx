import type { VNode } from "preact";
import { useState } from "preact/hooks";
import type { Restore } from "../../api.ts";
import { escaped } from "../../bytes-text.ts";
import { useAnswer } from "../polling.ts";
import { useViewer } from "../viewer.ts";
import { PlanDialog } from "./plan-dialog.tsx";

interface RestoreProps extends Pick<Restore, "prefix" | "from"> {
  /** A human-readable form of `from`. */
  readonly pointInTime: string;
  readonly onClose: () => void;
}

/** The restore of a folder. Its undo is another restore, of only the revisions that it wrote. */
export function RestoreDialog({ prefix, from, pointInTime, onClose }: RestoreProps): VNode {
  const { api } = useViewer();
  const [wish, setWish] = useState<Restore>({ prefix, from, keepsNew: false });
  const { keepsNew, only } = wish;
  const planned = useAnswer((signal) => api.plan(wish, signal), wish);
  return (
    <PlanDialog
      key={only}
      pointInTime={only === undefined ? pointInTime : "just before the last restore"}
      subject={escaped(prefix) || "All keys"}
      noun="key"
      planned={planned}
      apply={(plan) => api.restore({ ...wish, from: plan.from }, plan.seen)}
      onClose={onClose}
    >
      {(attempt) => {
        if (attempt.kind === "none" && only === undefined)
          return (
            <label class="check">
              <input
                type="checkbox"
                checked={keepsNew}
                onChange={() => setWish({ ...wish, keepsNew: !keepsNew })}
              />
              Keep the keys that were created since
            </label>
          );
        if (attempt.kind !== "done" || !attempt.result.written) return null;
        const { seen, written } = attempt.result;
        return (
          <button
            type="button"
            onClick={() => setWish({ prefix, from: seen, keepsNew: false, only: written })}
          >
            Undo this restore…
          </button>
        );
      }}
    </PlanDialog>
  );
}
