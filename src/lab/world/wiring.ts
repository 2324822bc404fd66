import type { Membership } from "../../core/paxos/membership/membership.ts";
import { openEndpoint } from "./encrypted-transport.ts";
import { Member, type MemberOptions } from "./member.ts";

/** Options shared by all members. By default, links are unencrypted and members are not restarted. */
type Shared = Omit<MemberOptions, "openTransport" | "onDown"> &
  Partial<MemberOptions> & { readonly clusterId?: Uint8Array };

/**
 * Creates a simulated cluster's members without starting them. `own` supplies per-member options. Members are created
 * lazily, so that the caller's random draws keep their order in the seed's sequence.
 */
export function* wiredMembers(
  everybody: Membership,
  { random, clusterId = random.bytes(32), ...shared }: Shared,
  own: (index: number, member: () => Member) => Partial<MemberOptions> = () => ({}),
): Generator<Member> {
  for (const index of everybody.members.keys()) {
    const member: Member = new Member(index, everybody, clusterId, {
      openTransport: openEndpoint,
      onDown: () => undefined,
      ...shared,
      random: random.fork(),
      ...own(index, () => member),
    });
    yield member;
  }
}
