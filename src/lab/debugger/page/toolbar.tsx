import type { VNode } from "preact";
import { useMemo, useState } from "preact/hooks";
import { fragmentOf } from "../bookmark.ts";
import { JUMPS, moveOf } from "../moves.ts";
import { storyOf } from "../summary.ts";
import type { SessionProps } from "./session.tsx";

/** The title, and the buttons that do not move the cursor. */
export function Header({ session }: SessionProps): VNode {
  const { timeline } = session;
  const { title, notes, wallMs } = timeline.execution;
  const story = useMemo(() => storyOf(timeline), [timeline]);
  const link = new URL(fragmentOf(session), location.href).href;
  const [copied, setCopied] = useState("");
  const copy = async (): Promise<void> => {
    try {
      await navigator.clipboard.writeText(link);
      setCopied(link);
    } catch {
      prompt("The browser does not allow copying. This is the link:", link);
    }
  };
  return (
    <header>
      <div class="about">
        <h1>{title}</h1>
        <span class="muted">{[...(wallMs === undefined ? [] : ["times in UTC"]), ...notes].join(" · ")}</span>
        <p class="story">{story.text}</p>
      </div>
      <button type="button" aria-keyshortcuts="c" onClick={copy}>
        {copied === link ? "Copied" : "Copy link"}
      </button>
      <button
        type="button"
        aria-keyshortcuts="t"
        onClick={() => document.documentElement.classList.toggle("other-theme")}
      >
        Theme
      </button>
      <button type="button" aria-keyshortcuts="?" popovertarget="help">
        Help
      </button>
    </header>
  );
}

/** The step and jump buttons. */
export function Navigation({ session }: SessionProps): VNode {
  const pair = (name: string, back: string, forward: string, count?: number): VNode => (
    <span class="pair" key={name}>
      <MoveButton session={session} shortcut={back} label={`Previous ${name}`} text="‹" />
      <span>
        {name} <span class="muted">{count}</span>
      </span>
      <MoveButton session={session} shortcut={forward} label={`Next ${name}`} text="›" />
    </span>
  );
  return (
    <nav>
      {pair("step", "k", "j")}
      {JUMPS.map((mark) =>
        pair(mark, mark.charAt(0).toUpperCase(), mark.charAt(0), session.timeline.marked(mark).length),
      )}
      <MoveButton session={session} shortcut="w" label="Why?" text="Why?" />
    </nav>
  );
}

interface MoveButtonProps extends SessionProps {
  readonly shortcut: string;
  readonly label: string;
  readonly text: string;
}

/** A button for a keyboard shortcut. It is never `disabled`, so that it keeps the focus. */
export function MoveButton({ session, shortcut, label, text }: MoveButtonProps): VNode {
  const move = moveOf(shortcut, session);
  return (
    <button
      type="button"
      aria-label={label}
      aria-disabled={move === undefined}
      title={`${label} (${shortcut})`}
      onClick={() => move && session.change(move)}
    >
      {text}
    </button>
  );
}
