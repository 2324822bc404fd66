// yargs reports a mistake only as a translated sentence. Its translations are replaced by templates, which `mistakeIn` decodes.

import type { Argv } from "yargs";

/** Why yargs rejected a command line. */
export type Mistake =
  | { readonly kind: "missingArgument"; readonly givenCount: number }
  | { readonly kind: "missingValue"; readonly option: string }
  | {
      readonly kind: "invalidChoice";
      readonly option: string;
      readonly given: string;
      readonly choices: string;
    }
  | { readonly kind: "unknownWord"; readonly word: string }
  | { readonly kind: "other"; readonly message: string };

/** A Unicode noncharacter, which does not occur in user input. */
const SEPARATOR = "\uffff";

const template = (...fields: readonly string[]): string => fields.join(SEPARATOR);
const anyNumber = (text: string) => ({ one: text, other: text });

/** Overrides for yargs messages, by translation key. Each holds the error kind followed by its details. */
const TEMPLATES: Readonly<Record<string, unknown>> = {
  "Not enough non-option arguments: got %s, need at least %s": anyNumber(template("argument", "%s", "%s")),
  "Not enough arguments following: %s": template("value", "%s"),
  "Unknown argument: %s": anyNumber(template("unknown", "%s")),
  "Invalid values:": "choice",
  "Argument: %s, Given: %s, Choices: %s": template("", "%s", "%s", "%s", ""),
};

/** Makes yargs report errors in the format that `mistakeIn` parses, regardless of locale. */
export function withMistakeTemplates(parser: Argv): Argv {
  // The type declarations of yargs omit the plural forms.
  return parser.updateStrings(TEMPLATES as Record<string, string>);
}

export function mistakeIn(message: string): Mistake {
  const [kind = "", subject = "", given = "", choices = ""] = message.split(SEPARATOR);
  switch (kind.trim()) {
    case "argument":
      return { kind: "missingArgument", givenCount: Number(subject) };
    case "value":
      return { kind: "missingValue", option: subject };
    case "choice":
      return {
        kind: "invalidChoice",
        option: subject,
        given: given.replace(/^"|"$/g, ""),
        choices: choices.replaceAll('"', ""),
      };
    case "unknown":
      return { kind: "unknownWord", word: subject.split(", ")[0] ?? "" };
    default:
      return { kind: "other", message: message.replace(/\s*\n\s*/g, " ") };
  }
}
