import type { Membership } from "../../core/paxos/membership/membership.ts";
import { openEndpoint } from "./encrypted-transport.ts";
import { Member, type MemberOptions } from "./member.ts";

/** Options shared by all members. By default, links are unencrypted and members are not restarted. */
type Shared = Omit<MemberOptions, "openTransport" | "onDown"> &
  Partial<MemberOptions> & { readonly clusterId?: Uint8Array };

/**
 * The members of a simulated cluster, none of them started. `own` gives the options in which they differ. Each is made only when
 * it is taken, so that a caller's own draws keep their place in the seed's sequence.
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
