import { EMPTY_BYTES } from "../../base/bytes.ts";
import { KEY_BYTES } from "../../base/seams.ts";
import { decodeShape, encodeShape, listOf, oneOf, struct, TEXT } from "../../base/shape.ts";
import { GRANTS } from "../../kv/access/grants.ts";
import { ROLES } from "../../kv/access/principal.ts";
import {
  bytesField,
  countField,
  malformed,
  sizedField,
  textField,
  wordField,
  wordNumber,
} from "../fields.ts";
import type { PrincipalItem } from "../reply-messages.ts";
import type { ChangeKeysRequest } from "../request-messages.ts";
import type { kvd } from "../schema.generated.js";

// Principal lists and node key changes.

/** Longer than any valid id, so that validation can explain the real limit later. A binding stores the length in a byte. */
const ID_CHARACTERS_MAX = 255;

type Details = Pick<PrincipalItem, "role" | "grants" | "roles" | "passwordTag">;

const DETAILS = struct<Required<Details>>({
  role: oneOf(ROLES),
  grants: GRANTS,
  roles: listOf(TEXT),
  passwordTag: TEXT,
});

const KEY_CHANGES: readonly ChangeKeysRequest["change"]["kind"][] = [
  "new-pair",
  "add-cluster-key",
  "use-cluster-key",
  "keep-cluster-key",
  "certificate",
  "trust-peer",
  "seal-users",
];

export const PRINCIPAL = { read: principalField, write: principalBody };

function principalBody(item: PrincipalItem): kvd.PrincipalItem.$Properties {
  const { id, role, prefix, graceLeftMs, grants = [], roles = [], passwordTag = "" } = item;
  return {
    id,
    role: wordNumber(ROLES, role),
    details: encodeShape(DETAILS, { role, grants, roles, passwordTag }),
    prefix,
    rotated: graceLeftMs !== undefined,
    graceLeftMs: graceLeftMs ?? 0,
    hasKeyPair: item.format === 2,
    keyTag: item.keyTag ?? "",
    expiresMs: item.expiresMs ?? 0,
    creator: item.creator ?? "",
  };
}

function principalField(body: kvd.PrincipalItem.$Properties): PrincipalItem {
  return {
    id: principalIdField(body.id ?? ""),
    role: wordField(ROLES, body.role ?? 0, "role"),
    prefix: bytesField(body.prefix),
    graceLeftMs: body.rotated === true ? countField(body.graceLeftMs ?? 0, "grace") : undefined,
    format: body.hasKeyPair === true ? 2 : 1,
    ...(body.keyTag ? { keyTag: textField(body.keyTag, ID_CHARACTERS_MAX, "key's tag") } : {}),
    ...(body.expiresMs ? { expiresMs: countField(body.expiresMs, "expiry") } : {}),
    ...(body.creator ? { creator: principalIdField(body.creator) } : {}),
    ...(body.details?.length ? detailsField(body.details) : {}),
  };
}

function detailsField(bytes: Uint8Array): Details {
  const details = decodeShape(DETAILS, bytes);
  if (typeof details === "string") return malformed(`a principal's details: ${details}`);
  const { role, grants, roles, passwordTag } = details;
  return {
    role,
    ...(grants.length > 0 && { grants }),
    ...(roles.length > 0 && { roles }),
    ...(passwordTag && { passwordTag }),
  };
}

export function principalIdField(id: string): string {
  return textField(id, ID_CHARACTERS_MAX, "principal's id");
}

type KeyChange = ChangeKeysRequest["change"];

export function keyChangeBody(change: KeyChange): kvd.ChangeKeysRequest.$Properties {
  const key = "key" in change ? change.key : EMPTY_BYTES;
  const pem = change.kind === "certificate" ? change.text : "";
  return { change: wordNumber(KEY_CHANGES, change.kind), key, pem };
}

export function keyChangeField({
  change,
  key,
  pem,
}: Pick<kvd.ChangeKeysRequest, "change" | "key" | "pem">): KeyChange {
  const kind = wordField(KEY_CHANGES, change, "change of keys");
  if (kind === "certificate") return { kind, text: pem };
  return kind === "new-pair" ? { kind } : { kind, key: sizedField(key, KEY_BYTES, "key") };
}
