import type { VNode } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Write } from "../../api.ts";
import { problemOf } from "../../problem.ts";
import { Notice } from "../notice.tsx";
import { linkTo } from "../route.ts";
import { useViewer } from "../viewer.ts";
import type { Intent } from "./editing.ts";
import { Editor } from "./editor.tsx";
import { Review } from "./review.tsx";

/** The dialog that takes a write from editing to review. */
export function WriteDialog({
  intent,
  onClose,
}: {
  readonly intent: Intent;
  readonly onClose: () => void;
}): VNode {
  const dialog = useRef<HTMLDialogElement>(null);
  const [write, setWrite] = useState(intent.kind === "review" ? intent.write : undefined);
  useLayoutEffect(() => dialog.current?.showModal(), []);
  useLayoutEffect(
    () => dialog.current?.querySelector<HTMLElement>(":scope > :not([hidden]) [autofocus]")?.focus(),
    [write],
  );
  const close = (): void => dialog.current?.close();
  const finish = (): void => {
    if (write?.kind === "put") location.hash = linkTo("keys", write.key);
    close();
  };
  return (
    <dialog ref={dialog} class="card" aria-label="Write" onClose={onClose}>
      {intent.kind === "edit" && (
        <div hidden={write !== undefined}>
          <Editor name={intent.key} seen={intent.seen} onReady={setWrite} onCancel={close} />
        </div>
      )}
      {intent.kind === "count" && write === undefined && (
        <Count prefix={intent.prefix} onReady={setWrite} onCancel={close} />
      )}
      {write !== undefined && (
        <Review
          isOvertaken={
            intent.kind === "edit" && write.kind === "put" && write.seen?.revision !== intent.seen?.revision
          }
          write={write}
          onBack={intent.kind === "edit" ? () => setWrite(undefined) : close}
          onDone={finish}
        />
      )}
    </dialog>
  );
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
