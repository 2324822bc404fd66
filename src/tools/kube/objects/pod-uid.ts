// The kubelet keeps a deleted Pod's terminated containers for a while, indexed by the Pod's uid. A restored Pod that does
// not restart its containers would immediately be considered finished, so it gets a new uid. Only the last digits change,
// so that a later restore can still recognize the Pod.
import { hasEnded } from "./stored-object.ts";
import { type Fields, textAt } from "./tree.ts";

const KEPT_CHARACTERS = 24;

export function needsNewUid(pod: Fields | undefined): boolean {
  return !hasEnded(pod) && (textAt(pod, "spec", "restartPolicy") ?? "Always") !== "Always";
}

/** The new uid has the same length as the old one. */
export function successorOf(uid: string): string {
  return uid.slice(0, KEPT_CHARACTERS) + crypto.randomUUID().slice(KEPT_CHARACTERS, uid.length);
}

export function isSamePod(uid: string | undefined, other: string | undefined): boolean {
  return uid?.slice(0, KEPT_CHARACTERS) === other?.slice(0, KEPT_CHARACTERS);
}

/** Replaces every occurrence of a UID in a stored value. Lengths are preserved, so this works in any encoding. */
export function withSuccessor(value: Uint8Array, uid: string, successor: string): Uint8Array {
  const encoder = new TextEncoder();
  const [sought, copy] = [encoder.encode(uid), new Uint8Array(value)];
  for (let start = 0; start + sought.length <= value.length; start++)
    if (sought.every((byte, index) => value[start + index] === byte))
      copy.set(encoder.encode(successor), start);
  return copy;
}
