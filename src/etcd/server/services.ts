import type { Door, Service, Services } from "../protocol/service.ts";
import { electionService } from "../services/election-service.ts";
import { kvService } from "../services/kv-service.ts";
import { leaseService } from "../services/lease-service.ts";
import { lockService } from "../services/lock-service.ts";
import { watchService } from "../services/watch-service.ts";
import type { Callers } from "./callers.ts";
import type { LocalNode } from "./local-node.ts";
import { authService, clusterService, healthService } from "./member-services.ts";

/** Every service of the door. */
export function openServices(
  door: Door,
  node: LocalNode,
  callers: Callers,
  maintenance: Service<"Maintenance">,
): Services {
  return {
    KV: kvService(),
    Lease: leaseService(),
    Watch: watchService(door),
    Lock: lockService(door),
    Election: electionService(door),
    Cluster: clusterService(node),
    Maintenance: maintenance,
    Auth: authService(node, callers),
    Health: healthService(node),
  };
}
