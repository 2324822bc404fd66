import type { VNode } from "preact";
import { useState } from "preact/hooks";
import type { Write } from "../../api.ts";
import { keyLabel } from "../../bytes-text.ts";
import { counted } from "../../format.ts";
import { failureText, type Problem, problemOf } from "../../problem.ts";
import { Notice } from "../notice.tsx";
import { useViewer } from "../viewer.ts";
import { Difference, Value } from "./value.tsx";

interface ReviewProps {
  readonly write: Write;
  /** How the stored key differs from what the user assumed while editing. */
  readonly surprise: string | undefined;
  /** Whether the write is in flight. */
  readonly isBusy: boolean;
  readonly setBusy: (isBusy: boolean) => void;
  readonly onBack: () => void;
  readonly onDone: () => void;
}

/** Shows what a write will do, and applies it on request. The focus starts on the harmless button. */
export function Review({ write, surprise, isBusy, setBusy, onBack, onDone }: ReviewProps): VNode {
  const { api } = useViewer();
  const [id] = useState(() => crypto.getRandomValues(new Uint8Array(16)).toHex());
  const [problems, setProblems] = useState<readonly Problem[]>([]);
  const apply = async (): Promise<void> => {
    if (isBusy) return;
    setBusy(true);
    await api.write(write, id).then(onDone, (error) => setProblems([...problems, problemOf(error)]));
    setBusy(false);
  };
  const verb = verbOf(write);
  return (
    <div class="stack">
      <h2>{verb}</h2>
      <p class="key">{keyLabel(write.key)}</p>
      {surprise !== undefined && <p class="notice warning">{surprise}</p>}
      {write.kind === "delete-folder" ? (
        write.keys.length > 0 && (
          <Value bytes={new TextEncoder().encode(write.keys.map(({ key }) => keyLabel(key)).join("\n"))} />
        )
      ) : (
        <Difference before={write.seen?.value} after={write.kind === "put" ? write.value : undefined} />
      )}
      <p class="muted">
        {write.kind === "put" && lifetimeOf(write)} This applies only if {conditionOf(write)}.
      </p>
      <Notice text={explanationOf(problems)} />
      <div class="bar buttons">
        <button type="button" autofocus aria-disabled={isBusy} onClick={onBack}>
          Back
        </button>
        <button
          type="button"
          class={write.kind === "put" ? "primary" : "primary critical"}
          aria-disabled={isBusy}
          onClick={apply}
        >
          {verb}
        </button>
      </div>
    </div>
  );
}

function verbOf(write: Write): string {
  if (write.kind === "delete-folder") return `Delete ${counted(write.keys.length, "key")}`;
  if (write.kind === "delete") return "Delete the key";
  return write.seen === undefined ? "Create the key" : "Replace the value";
}

function conditionOf(write: Write): string {
  if (write.kind === "delete-folder") return "no key of the folder is written after this preview";
  return write.seen === undefined
    ? "the key still does not exist"
    : `the key is still at revision ${write.seen.revision}`;
}

function lifetimeOf({ ttl, seen, value }: Extract<Write, { kind: "put" }>): string {
  const size = `The key will hold ${counted(value.length, "byte")}`;
  if (ttl !== "") return `${size} and expire after ${ttl}.`;
  return (seen?.ttlMs ?? seen?.lease) === undefined
    ? `${size} and never expire.`
    : `${size} and keep its expiry.`;
}

function explanationOf(problems: readonly Problem[]): string | undefined {
  if (problems.at(-1)?.code === "condition_failed")
    return "Nothing was written: the data changed after this preview. Go back and review it again.";
  // A node may have to assume an earlier attempt that was still permitted, but this page knows all attempts.
  const attempts = problems.map(
    (problem): Problem =>
      ["forbidden", "unauthenticated"].includes(problem.code)
        ? { ...problem, outcome: "not_applied" }
        : problem,
  );
  return failureText(attempts, "The write may have been applied");
}
