import type { NodePort } from "../../port/node-port.ts";
import { REQUEST_MS } from "./limits.ts";
import type { LocalNode } from "./local-node.ts";

/** etcd never reports revision 0 and Kubernetes rejects it, so the listener bumps an empty store's revision. */
export class FirstRevision {
  readonly #port: NodePort;
  readonly #node: LocalNode;
  #spending: Promise<void> | undefined;

  constructor(port: NodePort, node: LocalNode) {
    this.#port = port.with({ timeoutMs: REQUEST_MS });
    this.#node = node;
  }

  /** Whether the node has applied a revision, so that local responses never report revision 0 either. */
  get isSpent(): boolean {
    return (this.#node.view?.status.revision ?? 0) > 0;
  }

  /** Rejects with a `KvdError` if the cluster is unavailable. */
  spend(): Promise<void> {
    this.#spending ??= this.#spend().finally(() => {
      this.#spending = undefined;
    });
    return this.#spending;
  }

  async #spend(): Promise<void> {
    await this.#node.look();
    if (this.isSpent) return;
    await this.#port.execute({ kind: "advance-revision", to: 1 });
    await this.#node.lookAgain();
  }
}
