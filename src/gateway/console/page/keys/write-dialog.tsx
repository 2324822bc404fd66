import type { VNode } from "preact";
import { useContext, useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Write } from "../../api.ts";
import { problemOf } from "../../problem.ts";
import { Notice } from "../notice.tsx";
import { ContactContext } from "../polling.ts";
import { linkTo } from "../route.ts";
import { TokenForm } from "../token-form.tsx";
import { mayDiscard } from "../unsaved.ts";
import { useViewer } from "../viewer.ts";
import type { Intent } from "./editing.ts";
import { Editor } from "./editor.tsx";
import { Review } from "./review.tsx";

const REFUSED = "Your token is no longer valid. Sign in with another one to save what you typed.";

/** The dialog that takes a write from editing to review. Typed text leaves it only when it is saved or the user agrees. */
export function WriteDialog({
  intent,
  onClose,
}: {
  readonly intent: Intent;
  readonly onClose: () => void;
}): VNode {
  const dialog = useRef<HTMLDialogElement>(null);
  const [write, setWrite] = useState(intent.kind === "review" ? intent.write : undefined);
  const [isBusy, setBusy] = useState(false);
  const { signIn } = useViewer();
  const isRefused = useContext(ContactContext) === "refused";
  useLayoutEffect(() => dialog.current?.showModal(), []);
  useLayoutEffect(
    () => dialog.current?.querySelector<HTMLElement>(":scope > div:not([hidden]) [autofocus]")?.focus(),
    [write],
  );
  const isFinished = useRef(false);
  const close = (): void => {
    isFinished.current = true;
    dialog.current?.close();
  };
  const goBack = (): void => {
    // The write's outcome is about to arrive, and a success closes the editor.
    if (isBusy) return;
    if (intent.kind === "edit" && write !== undefined) setWrite(undefined);
    else if (mayDiscard()) close();
  };
  // A browser does not always let a page cancel the Escape key, so the dialog opens again instead.
  const onClosed = (): void => {
    if (!isFinished.current) goBack();
    if (isFinished.current) onClose();
    else dialog.current?.showModal();
  };
  const finish = (): void => {
    if (write?.kind === "put") location.hash = linkTo("keys", write.key);
    close();
    // The button that began the write is about to vanish, and would take the focus with it.
    const heir = write?.kind === "delete-folder" ? ".tree" : "h1.key";
    if (intent.kind !== "edit") document.querySelector<HTMLElement>(heir)?.focus();
  };
  return (
    <dialog ref={dialog} class="card" aria-label="Write" onClose={onClosed}>
      {intent.kind === "edit" && (
        <div hidden={write !== undefined}>
          <Editor name={intent.key} seen={intent.seen} onReady={setWrite} onCancel={goBack} />
        </div>
      )}
      {intent.kind === "count" && write === undefined && (
        <Count prefix={intent.prefix} onReady={setWrite} onCancel={goBack} />
      )}
      {write !== undefined && (
        <Review
          surprise={surpriseOf(intent, write)}
          write={write}
          isBusy={isBusy}
          setBusy={setBusy}
          onBack={goBack}
          onDone={finish}
        />
      )}
      {isRefused && <TokenForm reason={REFUSED} signIn={signIn} />}
    </dialog>
  );
}

function surpriseOf(intent: Intent, write: Write): string | undefined {
  if (intent.kind !== "edit" || write.kind !== "put" || write.seen?.revision === intent.seen?.revision)
    return undefined;
  if (intent.seen === undefined) return "A key with this name already exists. You would overwrite its value.";
  return write.seen === undefined
    ? "This key was deleted since you started editing it. You would create it again."
    : "This key has changed since you started editing it. You would overwrite that change.";
}

interface CountProps {
  readonly prefix: Uint8Array;
  readonly onReady: (write: Write) => void;
  readonly onCancel: () => void;
}

function Count({ prefix, onReady, onCancel }: CountProps): VNode {
  const { api } = useViewer();
  const [reason, setReason] = useState<string>();
  useEffect(() => {
    api.folder(prefix).then(
      (folder) => onReady({ kind: "delete-folder", key: prefix, ...folder }),
      (error) => setReason(problemOf(error).detail),
    );
  }, []);
  return (
    <div class="stack">
      {reason === undefined ? <p class="hint">Counting the keys…</p> : <Notice text={reason} />}
      <div class="bar buttons">
        <button type="button" onClick={onCancel}>
          Cancel
        </button>
      </div>
    </div>
  );
}
