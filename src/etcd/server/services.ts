import type { Door, Services } from "../protocol/service.ts";
import { kvService } from "../services/kv-service.ts";
import { leaseService } from "../services/lease-service.ts";
import type { Callers } from "./callers.ts";
import type { LocalNode } from "./local-node.ts";
import { authService, clusterService, healthService, maintenanceService } from "./member-services.ts";

/** Every service of the door. */
export function openServices(door: Door, node: LocalNode, callers: Callers): Services {
  return {
    KV: kvService(door),
    Lease: leaseService(),
    Cluster: clusterService(node),
    Maintenance: maintenanceService(node),
    Auth: authService(node, callers),
    Health: healthService(node),
  };
}
