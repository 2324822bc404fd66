import { unreachable } from "../../base/assert.ts";
import type { Address } from "../../base/seams.ts";
import { type Decoded, declaredMessage, optional, sized, unchecked } from "../declared-message.ts";
import { malformed, portField, textField, wordField, wordNumber } from "../fields.ts";
import { NAME_CHARACTERS_MAX } from "../leader-hint.ts";
import type { MemberStep, MembersView } from "../member-messages.ts";
import { keyField, MEMBERSHIP } from "../members/membership-codec.ts";
import type { kvd } from "../schema.generated.js";

// Member lists and membership changes.

const STEPS: readonly MemberStep["kind"][] = ["add", "promote", "remove", "update"];
const CLUSTER_ID_BYTES = 32;

/** A member's address and public key. */
interface MemberContact {
  readonly address?: Address;
  readonly key?: Uint8Array;
}

type ChangeBody = Decoded<kvd.ChangeMembersRequest.$Properties>;

export function stepBody(step: MemberStep): kvd.ChangeMembersRequest.$Properties {
  const head = { step: wordNumber(STEPS, step.kind), name: step.name };
  switch (step.kind) {
    case "promote":
    case "remove":
      return head;
    case "add":
      return { ...head, ...contactBody(step), vote: step.vote };
    case "update":
      return { ...head, ...contactBody(step) };
    default:
      return unreachable(step);
  }
}

function contactBody({ address, key }: MemberContact): kvd.ChangeMembersRequest.$Properties {
  return { ...(address && { host: address.host, port: address.port }), ...(key && { key }) };
}

export function stepField(body: ChangeBody): MemberStep {
  const kind = wordField(STEPS, body.step, "step");
  const name = textField(body.name, NAME_CHARACTERS_MAX, "name");
  switch (kind) {
    case "promote":
    case "remove":
      return { kind, name };
    case "add": {
      const { address, ...key } = contactField(body);
      return { kind, name, address: address ?? malformed("a host is missing"), vote: body.vote, ...key };
    }
    case "update":
      return { kind, name, ...contactField(body) };
    default:
      return unreachable(kind);
  }
}

function contactField({ host, port, key }: ChangeBody): MemberContact {
  const name = textField(host, NAME_CHARACTERS_MAX, "host");
  return {
    ...(name !== "" && { address: { host: name, port: portField(port, "port") } }),
    ...(key.length > 0 && { key: keyField(key) }),
  };
}

export const MEMBERS_VIEW = declaredMessage<kvd.MembersReply.$Properties, MembersView>({
  clusterId: sized("cluster id", CLUSTER_ID_BYTES),
  genesis: MEMBERSHIP,
  membership: MEMBERSHIP,
  settled: unchecked,
  clusterKeys: optional((keys: Uint8Array[]) => keys.map(keyField)),
  shutOut: optional(unchecked<boolean>),
});
