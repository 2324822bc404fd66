const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|\{\s*\}|\[\s*\]|[{}[\],:]|\s+/g;
/** Bounds the output for a value that is nested very deeply. */
const INDENTS_MAX = 16;

/**
 * Pretty-prints single-line JSON and returns other text unchanged. Only whitespace is modified, because reserializing
 * would round large numbers and drop duplicate names.
 */
export function indentedJson(text: string): string {
  if (text.trimEnd().includes("\n") || !/^[[{]/.test(text) || !isJson(text)) return text;
  let depth = 0;
  const newLine = (step: number): string => {
    depth += step;
    return `\n${"  ".repeat(Math.min(depth, INDENTS_MAX))}`;
  };
  return text.replace(TOKEN, (token) => {
    if (token === "{" || token === "[") return token + newLine(1);
    if (token === "}" || token === "]") return newLine(-1) + token;
    if (token === ",") return token + newLine(0);
    return token === ":" ? ": " : token.trim();
  });
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}
