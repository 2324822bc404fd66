/** The class that selects the opposite of the system's theme. */
const OTHER = "other-theme";

export function restoreTheme(): void {
  document.documentElement.classList.toggle(OTHER, localStorage.getItem(OTHER) === "true");
}

export function switchTheme(): void {
  localStorage.setItem(OTHER, `${document.documentElement.classList.toggle(OTHER)}`);
}

const COLOURS = [4, 6, 0, 2, 1, 5, 3];

/** The class that gives a member its color, from the debugger's palette. */
export function colourOf(name: string | null, members: readonly { readonly name: string }[]): string {
  return `ballot-${COLOURS[members.findIndex((member) => member.name === name) % COLOURS.length] ?? "none"}`;
}
