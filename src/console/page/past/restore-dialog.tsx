import type { VNode } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { type Problem, problemOf } from "../../api.ts";
import { escaped } from "../../bytes-text.ts";
import { counted, figure } from "../../figures.ts";
import type { Restoration, RestoreAction } from "../../listings.ts";
import { Facts } from "../facts.tsx";
import { Notice } from "../notice.tsx";
import { useAnswer } from "../polling.ts";
import { useViewer } from "../viewer.ts";

const ACTIONS: Readonly<Record<RestoreAction, { readonly label: string; readonly tone: string }>> = {
  put: { label: "put back", tone: "good" },
  delete: { label: "delete", tone: "critical" },
  leave: { label: "leave", tone: "neutral" },
};

const REASONS: Readonly<Record<string, string>> = {
  changed: "it changed after the plan was made",
  leased: "it belongs to a lease now",
  lease_ended: "its lease has ended",
  expired: "it has expired",
  kept: "it was created since",
};

interface RestoreProps {
  readonly prefix: Uint8Array;
  readonly from: Date | string;
  /** The same as `from`, in words. */
  readonly moment: string;
  readonly onClose: () => void;
}

type Attempt =
  | { readonly kind: "none" | "busy" }
  | { readonly kind: "failed"; readonly problem: Problem }
  | { readonly kind: "done"; readonly result: Restoration };

/** Shows the plan of a restore, applies it on request, and shows the result. The focus starts on the harmless button. */
export function RestoreDialog({ prefix, from, moment, onClose }: RestoreProps): VNode {
  const { api } = useViewer();
  const dialog = useRef<HTMLDialogElement>(null);
  const closing = useRef<HTMLButtonElement>(null);
  const [keepsNew, setKeepsNew] = useState(false);
  const [attempt, setAttempt] = useState<Attempt>({ kind: "none" });
  const { value: plan, problem } = useAnswer(
    (signal) => api.plan({ prefix, from, keepsNew }, signal),
    keepsNew,
  );
  const result = attempt.kind === "done" ? attempt.result : undefined;
  useLayoutEffect(() => dialog.current?.showModal(), []);
  useLayoutEffect(() => closing.current?.focus(), [result]);
  const apply = async (): Promise<void> => {
    if (plan === undefined || attempt.kind === "busy") return;
    setAttempt({ kind: "busy" });
    await api.restore({ prefix, from: plan.from, keepsNew }, plan.seen).then(
      (done) => setAttempt({ kind: "done", result: done }),
      (error) => setAttempt({ kind: "failed", problem: problemOf(error) }),
    );
  };
  const shown = result ?? plan;
  const count = plan === undefined ? 0 : plan.put + plan.delete;
  return (
    <dialog ref={dialog} class="card" aria-label="Restore" onClose={onClose}>
      <div class="stack">
        <h2>{result === undefined ? `Restore to ${moment}` : `Restored to ${moment}`}</h2>
        <p class="key">{escaped(prefix) || "All keys"}</p>
        {shown !== undefined && <Steps restoration={shown} isDone={result !== undefined} />}
        {shown === undefined && problem === undefined && <p class="hint">Making the plan…</p>}
        {attempt.kind === "none" && (
          <label class="check">
            <input type="checkbox" checked={keepsNew} onChange={() => setKeepsNew(!keepsNew)} />
            Keep the keys that were created since
          </label>
        )}
        {result === undefined ? (
          <p class="muted">
            The old values are written as new changes. A key that changes after this plan is left alone.
          </p>
        ) : (
          <p class="muted">
            To undo this, restore to revision <code>{result.seen}</code>.
          </p>
        )}
        <Notice text={attempt.kind === "failed" ? failureText(attempt.problem) : problem?.detail} />
        <div class="bar buttons">
          <button type="button" ref={closing} onClick={() => dialog.current?.close()}>
            {attempt.kind === "none" ? "Cancel" : "Close"}
          </button>
          {result === undefined && count > 0 && (
            <button type="button" class="primary" aria-disabled={attempt.kind === "busy"} onClick={apply}>
              {attempt.kind === "busy" ? "Restoring…" : `Restore ${counted(count, "key")}`}
            </button>
          )}
        </div>
      </div>
    </dialog>
  );
}

function Steps({
  restoration,
  isDone,
}: {
  readonly restoration: Restoration;
  readonly isDone: boolean;
}): VNode {
  const { put, delete: deleted, leave, steps } = restoration;
  const unlisted = put + deleted + leave - steps.length;
  const facts = {
    [isDone ? "Put back" : "To put back"]: figure(put),
    [isDone ? "Deleted" : "To delete"]: figure(deleted),
    [isDone ? "Left alone" : "To leave alone"]: figure(leave),
  };
  return (
    <>
      <Facts facts={facts} />
      <ul class="value steps" aria-label="Steps">
        {steps.map(({ key, action, reason }) => (
          <li key={escaped(key)}>
            <span class={`pill kind ${ACTIONS[action].tone}`}>{ACTIONS[action].label}</span>
            <span>
              {escaped(key)} <span class="muted">{reason && (REASONS[reason] ?? reason)}</span>
            </span>
          </li>
        ))}
        {unlisted > 0 && <li class="muted">and {counted(unlisted, "more key")}</li>}
      </ul>
    </>
  );
}

/** A restore takes several writes, so any failure may come after some of them. */
function failureText({ detail }: Problem): string {
  return `The restore did not finish, and some keys may be back already: ${detail}. It is safe to press the button again.`;
}
