const TYPING = "input:not([type=range]), textarea, select, dialog";

const isChord = ({ ctrlKey, metaKey, altKey }: KeyboardEvent): boolean => ctrlKey || metaKey || altKey;

/** Whether the key is meant for the page, and not for the browser or a field. */
export function isShortcut(event: KeyboardEvent): boolean {
  const { target } = event;
  return !isChord(event) && !(target instanceof Element && target.closest(TYPING) !== null);
}

/** Activates the control whose `aria-keyshortcuts` is the pressed key. */
export function pressShortcut(event: KeyboardEvent): void {
  if (!isShortcut(event)) return;
  const control = document.querySelector<HTMLElement>(`[aria-keyshortcuts="${CSS.escape(event.key)}"]`);
  if (control === null) return;
  event.preventDefault();
  control.focus();
  control.click();
}

/** A handler that overrides the page's shortcut while its control has the focus. */
export function ownShortcut(key: string, act: () => void): (event: KeyboardEvent) => void {
  return (event) => {
    if (event.key !== key || isChord(event)) return;
    event.preventDefault();
    event.stopPropagation();
    act();
  };
}

/** Up and down move through the search field and the rows below it. Right and left open and close a folder. */
export function moveInTree(event: KeyboardEvent): void {
  const rows = [...document.querySelectorAll<HTMLElement>(".browser :is(input, .entry)")];
  if (rows.length === 0) return;
  const index = rows.indexOf(event.target as HTMLElement);
  const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
  const toggles = { ArrowRight: "false", ArrowLeft: "true" }[event.key];
  if (step !== undefined) rows[index + step]?.focus();
  else if (toggles !== undefined && rows[index]?.ariaExpanded === toggles) rows[index]?.click();
  else return;
  event.preventDefault();
}
