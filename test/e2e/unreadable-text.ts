import type { Page } from "playwright-core";

/**
 * Runs in the page. It measures the rendered lines of each text, because the DOM also has text that nobody can read.
 * Charts are exempt: they abbreviate labels that the page has in full elsewhere.
 */
const MEASURE = String.raw`(() => {
  const root = document.querySelector("dialog[open]") ?? document.body;
  const flaws = [];
  const placed = [];
  const walker = document.createTreeWalker(root, NodeFilter.SHOW_TEXT);
  while (walker.nextNode()) {
    const { parentElement, data } = walker.currentNode;
    const text = data.trim();
    if (text === "" || !parentElement.checkVisibility() || parentElement.closest("svg, .leaders, textarea, option")) continue;
    if (parentElement.matches("details:not([open])")) continue;
    const report = (flaw) => flaws.push(flaw + ": " + text.slice(0, 60));
    const range = new Range();
    range.selectNodeContents(walker.currentNode);
    let lines = [...range.getClientRects()].filter(({ width }) => width > 0);
    const tops = new Set(lines.map(({ top }) => Math.round(top)));
    const widest = Math.max(...lines.map(({ width }) => width));
    if (tops.size > text.split("\n").length + 1 && widest < 100) report("squeezed");
    if (/\b(undefined|NaN)\b|\[object/.test(text)) report("not a value");
    for (let box = parentElement; box !== null; box = box.parentElement) {
      const { overflowX, overflowY } = getComputedStyle(box);
      if (overflowX === "visible" && box !== document.documentElement) continue;
      const { left, right, top, bottom } = box.getBoundingClientRect();
      // Spaces may hang beyond the end of a line.
      if (lines.some((line) => line.left < left - 1 || line.right > right + 9)) report("clipped");
      if (overflowY === "hidden" && lines.some((line) => line.bottom > bottom + 1)) report("clipped");
      lines = lines.filter((line) => line.top >= top && line.bottom <= bottom);
    }
    const overlaps = (one, other) =>
      Math.min(one.right, other.right) - Math.max(one.left, other.left) > 2 &&
      Math.min(one.bottom, other.bottom) - Math.max(one.top, other.top) > 5;
    if (lines.some((line) => placed.some((other) => overlaps(line, other)))) report("overlapping");
    placed.push(...lines);
  }
  if (document.documentElement.scrollWidth > innerWidth) flaws.push("the page scrolls sideways");
  return flaws;
})()`;

/** Describes each text on the page, or in its open dialog, that is clipped, squeezed into a narrow column, or covered. */
export function unreadableText(page: Page): Promise<readonly string[]> {
  return page.evaluate(MEASURE);
}
