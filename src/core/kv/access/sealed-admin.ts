import { concatBytes } from "../../base/bytes.ts";
import type { Crypto } from "../../base/seams.ts";
import { textBytes } from "../key-text.ts";

/** Identifies the one principal that may still be created while an unencrypted cluster awaits its keys. */
export function sealedAdmin(
  { id, verifier }: { readonly id: string; readonly verifier: Uint8Array },
  crypto: Pick<Crypto, "sha256">,
): Uint8Array {
  return crypto.sha256(concatBytes([textBytes(`${id}\n`), verifier]));
}
