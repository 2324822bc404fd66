import type { VNode } from "preact";
import { useRef, useState } from "preact/hooks";
import { visible } from "../../../../tools/kube/objects/object-text.ts";
import type { ObjectWish } from "../../api.ts";
import type { ObjectPlanReport, TimelineRow } from "../../reports.ts";
import { PlanDialog } from "../past/plan-dialog.tsx";
import { useAnswer } from "../polling.ts";
import { useViewer } from "../viewer.ts";

const POINTS_IN_TIME = {
  restore: "just before the deletion",
  roll_back: "just before this change",
  undo: "just before that restore",
} as const;

interface ObjectProps {
  readonly row: TimelineRow;
  readonly identity: string | undefined;
  readonly onClose: (hasWritten: boolean) => void;
}

/** Reverts a timeline entry, including the object's dependents. */
export function ObjectDialog({ row, identity, onClose }: ObjectProps): VNode {
  const { api } = useViewer();
  const { object, namespace, revision, timeMs, restore, remedy = "restore" } = row;
  const wish: ObjectWish = {
    object,
    namespace,
    revision,
    time_ms: timeMs,
    undo: restore,
    roll_back: remedy === "roll_back",
  };
  const planned = useAnswer((signal) => api.planObjects(wish, { identity, signal }));
  const [result, setResult] = useState<ObjectPlanReport>();
  const hasWritten = useRef(false);
  const apply = async (seen: string): Promise<ObjectPlanReport> => {
    hasWritten.current = true;
    const done = await api.restoreObjects(wish, seen, identity);
    setResult(done);
    return done;
  };
  const shown = result ?? planned.value;
  return (
    <PlanDialog
      pointInTime={POINTS_IN_TIME[remedy]}
      subject={visible(object)}
      noun="object"
      planned={planned}
      apply={({ seen }) => apply(seen)}
      onClose={() => onClose(hasWritten.current)}
    >
      {() => (
        <>
          {shown?.isIncomplete && (
            <p class="notice warning">
              The restore is incomplete. The list and the warnings say why, and what{" "}
              <code>kvcli kube restore</code> can do about it.
            </p>
          )}
          {shown?.warnings.map((warning) => (
            <p key={warning} class="notice warning">
              {warning}
            </p>
          ))}
          {result?.undo !== undefined && (
            <p>
              To take this back, use its entry in the timeline, or run{" "}
              <code>kvcli kube restore --undo {result.undo}</code>
            </p>
          )}
        </>
      )}
    </PlanDialog>
  );
}
