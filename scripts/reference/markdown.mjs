// A page is a nested list of Markdown blocks. Empty blocks are dropped.

export const code = (text) => `\`${text}\``;

export const fenced = (language, text) => text && `\`\`\`${language}\n${text.trimEnd()}\n\`\`\``;

export const linkTo = (heading) => `[${code(heading)}](#${heading.toLowerCase().replaceAll(" ", "-")})`;

/** Converts terminal text to Markdown: flags become code, and markup outside code spans is escaped. */
export function prose(text = "") {
  return text.replace(/`[^`]*`|(?<![\w-])(--[a-z][\w-]*)|([<*\\])/g, (span, flag, markup) => {
    if (flag) return code(flag);
    return markup ? `\\${markup}` : span;
  });
}

export function table(columns, rows) {
  const line = (cells) =>
    `| ${cells.map((cell) => cell.replaceAll("|", "\\|").replaceAll("\n", " ")).join(" | ")} |`;
  return rows.length === 0 ? "" : [columns, columns.map(() => "---"), ...rows].map(line).join("\n");
}
