import { ROLES } from "../../kv/access/principal.ts";
import { bytesField, countField, textField, wordField, wordNumber } from "../fields.ts";
import type { PrincipalItem } from "../reply-messages.ts";
import type { kvd } from "../schema.generated.js";

/** Longer than any valid id, so that validation can explain the real limit later. */
const ID_CHARACTERS_MAX = 256;

export function principalBody(item: PrincipalItem): kvd.PrincipalItem.$Properties {
  const { id, prefix, graceLeftMs } = item;
  const role = wordNumber(ROLES, item.role);
  return {
    id,
    role,
    prefix,
    rotated: graceLeftMs !== undefined,
    graceLeftMs: graceLeftMs ?? 0,
    hasKeyPair: item.format === 2,
  };
}

export function principalField(body: kvd.PrincipalItem.$Properties): PrincipalItem {
  return {
    id: principalIdField(body.id ?? ""),
    role: wordField(ROLES, body.role ?? 0, "role"),
    prefix: bytesField(body.prefix),
    graceLeftMs: body.rotated === true ? countField(body.graceLeftMs ?? 0, "grace") : undefined,
    format: body.hasKeyPair === true ? 2 : 1,
  };
}

export function principalIdField(id: string): string {
  return textField(id, ID_CHARACTERS_MAX, "principal's id");
}
