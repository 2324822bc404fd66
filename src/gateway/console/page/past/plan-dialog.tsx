import type { ComponentChildren, VNode } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { counted, formatNumber } from "../../format.ts";
import { failureText, type Problem, problemOf } from "../../problem.ts";
import type { PlanReport } from "../../reports.ts";
import { Facts } from "../facts.tsx";
import { Notice } from "../notice.tsx";
import type { Polled } from "../polling.ts";

const ACTIONS = {
  put: { label: "put back", tone: "good" },
  overwrite: { label: "overwrite", tone: "warning" },
  delete: { label: "delete", tone: "critical" },
  leave: { label: "leave", tone: "neutral" },
} as const;

type Attempt =
  { readonly kind: "none" | "busy" | "failed" } | { readonly kind: "done"; readonly result: PlanReport };

interface PlanProps {
  readonly pointInTime: string;
  readonly subject: string;
  /** What the plan counts, in the singular. */
  readonly noun: string;
  readonly planned: Polled<PlanReport>;
  /** Whether the user has yet to confirm something before the plan may be applied. */
  readonly isBlocked?: boolean;
  readonly apply: (plan: PlanReport) => Promise<PlanReport>;
  readonly onClose: () => void;
  /** Renders the content below the steps. */
  readonly children: (attempt: Attempt) => ComponentChildren;
}

/** Shows the plan of a restore, applies it on request, and shows the result. The focus starts on the harmless button. */
export function PlanDialog({
  pointInTime,
  subject,
  noun,
  planned,
  isBlocked = false,
  apply,
  onClose,
  children,
}: PlanProps): VNode {
  const { value: plan, problem } = planned;
  const dialog = useRef<HTMLDialogElement>(null);
  const closing = useRef<HTMLButtonElement>(null);
  const [attempt, setAttempt] = useState<Attempt>({ kind: "none" });
  const [failures, setFailures] = useState<readonly Problem[]>([]);
  const result = attempt.kind === "done" ? attempt.result : undefined;
  useLayoutEffect(() => dialog.current?.showModal(), []);
  useLayoutEffect(() => closing.current?.focus(), [result]);
  const begin = async (): Promise<void> => {
    if (plan === undefined || isBlocked || attempt.kind === "busy") return;
    setAttempt({ kind: "busy" });
    await apply(plan).then(
      (done) => setAttempt({ kind: "done", result: done }),
      (error) => {
        setAttempt({ kind: "failed" });
        setFailures([...failures, problemOf(error)]);
      },
    );
  };
  const shown = result ?? plan;
  const { put = 0, delete: deleted = 0 } = plan ?? {};
  const uncertainty = `The restore did not finish, and some ${noun}s may already be restored`;
  return (
    <dialog ref={dialog} class="card" aria-label="Restore" onClose={onClose}>
      <div class="stack">
        <h2>{result === undefined ? `Restore to ${pointInTime}` : `Restored to ${pointInTime}`}</h2>
        <p class="key">{subject}</p>
        {shown !== undefined && <Steps plan={shown} isDone={result !== undefined} />}
        {shown === undefined && problem === undefined && <p class="hint">Making the plan…</p>}
        {children(attempt)}
        {result === undefined && (
          <p class="muted">
            {put > 0 && "The old values are written as new changes. "}Any {noun} that changes after this plan
            is left alone.
          </p>
        )}
        <Notice text={attempt.kind === "failed" ? failureText(failures, uncertainty) : problem?.detail} />
        <div class="bar buttons">
          <button type="button" ref={closing} onClick={() => dialog.current?.close()}>
            {attempt.kind === "none" ? "Cancel" : "Close"}
          </button>
          {result === undefined && put + deleted > 0 && (
            <button
              type="button"
              class={deleted > 0 ? "primary critical" : "primary"}
              aria-disabled={isBlocked || attempt.kind === "busy"}
              onClick={begin}
            >
              {attempt.kind === "busy" ? "Restoring…" : actionOf(put, deleted, noun)}
            </button>
          )}
        </div>
      </div>
    </dialog>
  );
}

function Steps({ plan, isDone }: { readonly plan: PlanReport; readonly isDone: boolean }): VNode {
  const { put, overwrite = 0, delete: deleted, leave, steps } = plan;
  const unlisted = put + (deleted ?? 0) + leave - steps.length;
  const facts = {
    ...(overwrite > 0 && { [isDone ? "Overwritten" : "To overwrite"]: formatNumber(overwrite) }),
    ...(deleted !== undefined && { [isDone ? "Deleted" : "To delete"]: formatNumber(deleted) }),
    [isDone ? "Put back" : "To put back"]: formatNumber(put - overwrite),
    [isDone ? "Left alone" : "To leave alone"]: formatNumber(leave),
  };
  return (
    <>
      <Facts facts={facts} />
      <ul class="value steps" aria-label="Steps">
        {steps.map(({ name, action, detail }, index) => (
          <li key={index}>
            <span class={`pill kind ${ACTIONS[action].tone}`}>{ACTIONS[action].label}</span>
            <span>
              {name} <span class="muted">{detail}</span>
            </span>
          </li>
        ))}
        {unlisted > 0 && <li class="muted">and {formatNumber(unlisted)} more</li>}
      </ul>
    </>
  );
}

function actionOf(put: number, deleted: number, noun: string): string {
  if (put === 0) return `Delete ${counted(deleted, noun)}`;
  return `Restore ${counted(put, noun)}${deleted === 0 ? "" : ` and delete ${formatNumber(deleted)}`}`;
}
