const TYPING = "input:not([type=range]), textarea, select, dialog";

/** Activates the control whose `aria-keyshortcuts` is the pressed key. */
export function pressShortcut(event: KeyboardEvent): void {
  const { target, key, ctrlKey, metaKey, altKey } = event;
  if (ctrlKey || metaKey || altKey || (target instanceof Element && target.closest(TYPING) !== null)) return;
  const control = document.querySelector<HTMLElement>(`[aria-keyshortcuts="${CSS.escape(key)}"]`);
  if (control === null) return;
  event.preventDefault();
  control.focus();
  control.click();
}

/** Up and down move through the search field and the rows below it. Right and left open and close a folder. */
export function moveInTree(event: KeyboardEvent): void {
  const rows = [...document.querySelectorAll<HTMLElement>(".browser :is(input, .entry)")];
  const index = rows.indexOf(event.target as HTMLElement);
  const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
  const toggles = { ArrowRight: "false", ArrowLeft: "true" }[event.key];
  if (step !== undefined) rows[index + step]?.focus();
  else if (toggles !== undefined && rows[index]?.ariaExpanded === toggles) rows[index]?.click();
  else return;
  event.preventDefault();
}
