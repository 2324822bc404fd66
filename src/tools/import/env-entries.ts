// dotenv decides what a value means. But it silently skips a line that it cannot read, and cuts a value at any `#`. So this
// file divides the text into settings, refuses whatever is left over, and gives dotenv one value at a time.
import { parse } from "dotenv";
import { VALUE_BYTES_MAX } from "../../core/base/limits.ts";
import { hinted, usageError } from "../../core/base/program-error.ts";
import { type FoundEntry, refuseLong } from "./entry.ts";
import { textEntry } from "./records.ts";

/** A line without a setting. In systemd's files, `;` also begins a comment. */
const BLANK = /[^\S\n]*(?:[#;][^\n]*)?(?:\n|$)/y;
/** No name begins like a comment of another language, or like PowerShell's `$env:`. */
const NAME = /[^\S\n]*(export[^\S\n]+)?(?![;$]|\/\/)([^\s=#'"]+)[^\S\n]*=[^\S\n]*/y;
/** In quotes, where it may span lines, or up to a comment. */
const VALUE = new RegExp(
  `(?:${[..."\"'`"].map(quotedBy).join("|")})(?=[^\\S\\n]*(?:[\\n#]|$))|(?!["'\`])[^\\n#]*`,
  "y",
);
/** By a value's first character, what a shell would expand or unescape, and dotenv keeps. */
const SHELL_SYNTAX: Readonly<Record<string, RegExp>> = { "'": /(?!)/, '"': /\$[\w{($]|\\["\\$\n]/, "`": /^/ };
/** A final backslash continues the line, except in a Windows path. */
const BARE_SHELL_SYNTAX = /\$[\w{($'"]|^\(.*\)$|^(?![A-Za-z]:\\).*\\$/;
/** A drive letter, a relative path, or a backslash that is not part of `\n` or `\r\n`. */
const PATH_SYNTAX = /\b[A-Za-z]:\\|^"\.\.?\\|\\(?!n|r\\n)/;

/** Reads an environment file. Unless `isLiteral`, it refuses a value that a shell would read differently from dotenv. */
export function* entriesOfEnv(text: string, isLiteral: boolean): Generator<FoundEntry> {
  let at = 0;
  const take = (pattern: RegExp): RegExpExecArray | undefined => {
    pattern.lastIndex = at;
    const match = pattern.exec(text) ?? undefined;
    at += match?.[0].length ?? 0;
    return match;
  };
  for (let line = 1; at < text.length; line++) {
    if (take(BLANK) !== undefined) continue;
    const where = `line ${line}`;
    const [, exported, name] = take(NAME) ?? [];
    if (name === undefined) throw usageError(`${where} is not NAME=VALUE`);
    const written = take(VALUE)?.[0];
    if (written === undefined)
      throw usageError(
        `${where}: the quote is not closed, or text follows it: enclose the whole value in quotes`,
      );
    if (text[at] === "#" && /\S/.test(text.charAt(at - 1)))
      throw usageError(`${where}: a # may begin a comment, or belong to the value: put the value in quotes`);
    take(BLANK);
    refuseLong(name.length + written.length, where);
    refuseAmbiguous(written.trimEnd(), `${where}: ${name}`, exported !== undefined, isLiteral);
    yield textEntry(name, parse(`V=${written}`, { fast: true })["V"] ?? "", where);
    line += written.split("\n").length - 1;
  }
}

/** After a backslash, a quote need not end the value. Each repetition takes stack, so there are no more than fit in a value. */
function quotedBy(quote: string): string {
  return `${quote}[^${quote}]*(?:(?<=\\\\)${quote}[^${quote}]*){0,${VALUE_BYTES_MAX}}${quote}`;
}

function refuseAmbiguous(written: string, setting: string, isExported: boolean, isLiteral: boolean): void {
  if (written.startsWith("'") && /\\'[^\S\n]*[#\n]/.test(written))
    throw usageError(
      `${setting} has \\', where a shell ends the value and dotenv reads on: remove the backslash or the quotes`,
    );
  if (written.startsWith('"') && /\\[nr]/.test(written) && PATH_SYNTAX.test(written))
    throw usageError(
      `${setting} has \\n or \\r, which may be a line break or part of a path: write the intended value in single quotes`,
    );
  const quoted = SHELL_SYNTAX[written.charAt(0)];
  // `export A=1 B=2` sets two variables.
  const isShell =
    quoted?.test(written) ?? (BARE_SHELL_SYNTAX.test(written) || (isExported && /\s\w+=/.test(written)));
  if (isLiteral || !isShell) return;
  const message = `${setting} has a variable, an escape, a continuation or other syntax that a shell interprets and dotenv does not: write the intended value in single quotes`;
  throw hinted("literal", usageError(message));
}
