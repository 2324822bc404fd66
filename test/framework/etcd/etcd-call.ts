import type { EtcdCall } from "../../../src/gateway/etcd/services/service.ts";
import type { NodePort } from "../../../src/gateway/port/node-port.ts";

/** A call without a deadline or a limit on its memory. */
export function callOf(port: NodePort, rights?: EtcdCall["rights"]): EtcdCall {
  const options = { timeoutMs: 7000, rights };
  return {
    port: port.with(options),
    rights,
    source: "",
    signal: new AbortController().signal,
    options,
    rangeDeleteOptions: { timeoutMs: 600_000, rights },
    serializable: port.sequential,
    header: (revision) => ({ clusterId: 1n, memberId: 1n, raftTerm: 1, revision }),
    hold: () => {},
  };
}
