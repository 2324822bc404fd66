/** Joins as many whole effects as fit into `characters`, and counts the rest. */
export function summaryOf(effects: readonly string[], characters: number): string {
  let summary = "";
  for (let shown = 0; shown <= effects.length; shown++) {
    const rest = shown < effects.length ? [`+${effects.length - shown} more`] : [];
    const text = [...effects.slice(0, shown), ...rest].join(" · ");
    if (text.length <= characters) summary = text;
  }
  return summary;
}
