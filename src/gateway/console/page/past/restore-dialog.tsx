import type { VNode } from "preact";
import { useState } from "preact/hooks";
import type { Restore } from "../../api.ts";
import { keyLabel } from "../../bytes-text.ts";
import { useAnswer } from "../polling.ts";
import { useViewer } from "../viewer.ts";
import { PlanDialog } from "./plan-dialog.tsx";

interface RestoreProps extends Pick<Restore, "prefix" | "from" | "scope"> {
  /** False if `prefix` is merely the default for an empty field. */
  readonly isNamed: boolean;
  /** A human-readable form of `from`. */
  readonly pointInTime: string;
  readonly onClose: () => void;
}

/** The restore of a folder. Its undo is another restore, of only the revisions that it wrote. */
export function RestoreDialog({ prefix, from, scope, isNamed, pointInTime, onClose }: RestoreProps): VNode {
  const { api } = useViewer();
  const [wish, setWish] = useState<Restore>({ prefix, from, scope });
  const [isConfirmed, setConfirmed] = useState(isNamed);
  const { only } = wish;
  const planned = useAnswer((signal) => api.plan(wish, signal), wish);
  return (
    <PlanDialog
      key={only}
      pointInTime={only === undefined ? pointInTime : "just before the last restore"}
      subject={keyLabel(prefix) || "All keys"}
      noun="key"
      planned={planned}
      isBlocked={!isConfirmed}
      apply={(plan) => api.restore({ ...wish, from: plan.from }, plan.seen)}
      onClose={onClose}
    >
      {(attempt) => {
        if (attempt.kind === "none" && only === undefined)
          return (
            <>
              <Check
                label="Restore only the keys that were deleted"
                isOn={wish.scope === "deleted"}
                onChange={(isOn) => setWish({ ...wish, scope: isOn ? "deleted" : "existed" })}
              />
              <Check
                label="Keep the keys that were created since"
                isOn={wish.scope !== "all"}
                onChange={(isOn) => setWish({ ...wish, scope: isOn ? "existed" : "all" })}
              />
              {!isNamed && (
                <Check
                  label={`I entered no prefix, and want to restore all keys${prefix.length === 0 ? "" : ` below ${keyLabel(prefix)}`}`}
                  isOn={isConfirmed}
                  onChange={setConfirmed}
                />
              )}
            </>
          );
        if (attempt.kind !== "done" || !attempt.result.written) return null;
        const { seen, written } = attempt.result;
        return (
          <button type="button" onClick={() => setWish({ prefix, from: seen, scope: "all", only: written })}>
            Undo this restore…
          </button>
        );
      }}
    </PlanDialog>
  );
}

interface CheckProps {
  readonly label: string;
  readonly isOn: boolean;
  readonly onChange: (isOn: boolean) => void;
}

function Check({ label, isOn, onChange }: CheckProps): VNode {
  return (
    <label class="check">
      <input type="checkbox" checked={isOn} onChange={() => onChange(!isOn)} />
      {label}
    </label>
  );
}
