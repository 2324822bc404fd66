import type { VNode } from "preact";
import { useLayoutEffect } from "preact/hooks";
import { moveOf } from "../moves.ts";
import type { Timeline } from "../timeline.ts";
import { Diagram } from "./diagram.tsx";
import { Filters } from "./filters.tsx";
import { Help } from "./help.tsx";
import { Inspector } from "./inspector.tsx";
import { Overview } from "./overview.tsx";
import { type Session, useSession } from "./session.tsx";
import { Header, Navigation } from "./toolbar.tsx";

/** The debugger's root component. */
export function App({ timeline }: { readonly timeline: Timeline }): VNode {
  const session = useSession(timeline);
  useLayoutEffect(() => {
    const listener = (event: KeyboardEvent): void => onKey(event, session);
    addEventListener("keydown", listener);
    return () => removeEventListener("keydown", listener);
  }, [session]);
  return (
    <>
      <Header session={session} />
      <Overview session={session} />
      <div class="controls">
        <Navigation session={session} />
        <Filters session={session} />
      </div>
      <main>
        <Diagram session={session} />
        <Inspector session={session} />
      </main>
      <Help />
    </>
  );
}

function onKey(event: KeyboardEvent, session: Session): void {
  const { key, target, ctrlKey, metaKey, altKey } = event;
  if (ctrlKey || metaKey || altKey || (key !== "?" && document.querySelector(":popover-open") !== null))
    return;
  if (target instanceof HTMLElement && target.matches("select, input[type=text]")) {
    if (key === "Escape" || (key === "Enter" && target.matches("input"))) target.blur();
    return;
  }
  const move = moveOf(key, session);
  const control = document.querySelector<HTMLElement>(`[aria-keyshortcuts="${CSS.escape(key)}"]`);
  if (move === undefined && control === null) return;
  event.preventDefault();
  if (move !== undefined) session.change(move);
  control?.focus();
  control?.click();
}
