import { CLUSTER_FLOOR } from "../../core/base/cluster-version.ts";
import type { TransportFactory } from "../../core/transport/service.ts";
import { decodeHello, encodeHello } from "../../core/wire/members/hello-codec.ts";
import { watchedTransport } from "./watched-transport.ts";

/** While `isOld`, a member sees the others as running the previous release, so the upgrade cannot be finished. */
export function amongOldMembers(open: TransportFactory, isOld: () => boolean): TransportFactory {
  return watchedTransport(open, {
    onPayload: () => undefined,
    editHello: (body) => {
      const hello = isOld() ? decodeHello(body) : "";
      return typeof hello === "string" || hello.kind !== "peer"
        ? body
        : encodeHello({ ...hello, version: CLUSTER_FLOOR });
    },
  });
}
