import type { Door, Services } from "../protocol/service.ts";
import type { Callers } from "./callers.ts";
import type { LocalNode } from "./local-node.ts";
import { authService, clusterService, healthService, maintenanceService } from "./member-services.ts";

/** Every service of the door. */
export function openServices(_door: Door, node: LocalNode, callers: Callers): Services {
  return {
    Cluster: clusterService(node),
    Maintenance: maintenanceService(node),
    Auth: authService(node, callers),
    Health: healthService(node),
  };
}
