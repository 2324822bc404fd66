import { Account } from "../../../src/core/admission/account.ts";
import { GatewayMemory } from "../../../src/core/admission/gateway-memory.ts";
import type { EtcdCall } from "../../../src/gateway/etcd/services/service.ts";
import type { NodePort } from "../../../src/gateway/port/node-port.ts";

/** A call without a deadline and with all memory to itself. */
export function callOf(port: NodePort, rights?: EtcdCall["rights"]): EtcdCall {
  const memory = new Account(new GatewayMemory(), { sender: "", copies: 1, hasOwnLimit: true });
  const options = { timeoutMs: 7000, rights, memory: memory.answers };
  return {
    port: port.with(options),
    rights,
    source: "",
    signal: new AbortController().signal,
    options,
    rangeDeleteOptions: { timeoutMs: 600_000, rights },
    serializable: port.sequential,
    header: (revision) => ({ clusterId: 1n, memberId: 1n, raftTerm: 1, revision }),
    memory,
  };
}
