import { parseExactly } from "../objects/json-text.ts";
import { isPlainDefaultAccount, manifestOf } from "../objects/manifest.ts";
import { fullLabelOf, type ObjectName, pathOf } from "../objects/names.ts";
import { storedText, visible } from "../objects/object-text.ts";
import { isSecret, readStored } from "../objects/stored-object.ts";
import { type Candidate, hasController, reasonText } from "./candidate.ts";
import type { ObjectPlan } from "./object-restore.ts";
import type { Registry } from "./registry.ts";
import type { Scope } from "./scope.ts";

/** The objects to print, with their values in the order of `puts`. */
export interface Manifests extends Pick<ObjectPlan, "puts" | "left" | "warnings" | "isIncomplete"> {
  readonly scope: Scope;
  readonly values: AsyncIterable<readonly [Candidate, Uint8Array | undefined]>;
}

/** A document of YAML for each object. They get new uids, so the objects that a controller owns are left to it. */
export async function* documentsOf(
  registry: Registry,
  manifests: Manifests,
  showsSecrets: boolean,
): AsyncGenerator<string> {
  const { scope, puts, left, warnings, values } = manifests;
  const targets = new Set(scope.targets.map(pathOf));
  const leave = (name: ObjectName, why: string): void =>
    registry.onNote(visible(`${fullLabelOf(name)} is left out: ${why}`));
  for (const warning of warnings) registry.onNote(warning);
  for (const { name, reason } of left) if (reason && reason !== "remade") leave(name, reasonText(reason));
  if (puts.length === 0) registry.onNote("there is nothing to restore, and so no manifest");
  for await (const [{ name }, value] of values) {
    const { object, flaw = "in an encoding that kvd does not know" } = readStored(value, parseExactly) ?? {};
    if (object === undefined) leave(name, `it is ${flaw}, so only a restore of its bytes can bring it back`);
    else if (hasController(object) && !targets.has(pathOf(name))) leave(name, "a controller owns it");
    else if (isSecret(object) && !showsSecrets) leave(name, "a Secret needs --show-secrets");
    else if (!isPlainDefaultAccount(object))
      yield `---\n${storedText({ object: manifestOf(object) }, { showsSecrets })}\n`;
  }
}
