import type { VNode } from "preact";
import { visible } from "../../../kube/objects/object-text.ts";
import type { ObjectWish } from "../../api.ts";
import { PlanDialog } from "../past/plan-dialog.tsx";
import { useAnswer } from "../polling.ts";
import { useViewer } from "../viewer.ts";

/** The restore of an object with all that belongs to it. */
export function ObjectDialog({
  wish,
  onClose,
}: {
  readonly wish: ObjectWish;
  readonly onClose: () => void;
}): VNode {
  const { api } = useViewer();
  const planned = useAnswer((signal) => api.planObjects(wish, signal));
  return (
    <PlanDialog
      moment={wish.roll_back ? "just before this change" : "just before the deletion"}
      subject={visible(wish.object)}
      noun="object"
      planned={planned}
      apply={({ from, seen }) => api.restoreObjects({ ...wish, from }, seen)}
      onClose={onClose}
    >
      {() =>
        planned.value?.warnings.map((warning) => (
          <p key={warning} class="notice warning">
            {warning}
          </p>
        ))
      }
    </PlanDialog>
  );
}
