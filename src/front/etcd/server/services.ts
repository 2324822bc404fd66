import { electionService } from "../services/election-service.ts";
import { leaseService } from "../services/lease-service.ts";
import { lockService } from "../services/lock-service.ts";
import type { Door, Services } from "../services/service.ts";
import { watchService } from "../services/watch-service.ts";
import { authService } from "./auth-service.ts";
import type { Callers } from "./callers.ts";
import type { LocalNode } from "./local-node.ts";
import { clusterService, healthService } from "./member-services.ts";

/** Every service of the door. The caller makes those that depend on settings. */
export function openServices(
  door: Door,
  node: LocalNode,
  callers: Callers,
  configured: Required<Pick<Services, "KV" | "Maintenance">>,
): Services {
  return {
    ...configured,
    Lease: leaseService(),
    Watch: watchService(door),
    Lock: lockService(door),
    Election: electionService(door),
    Cluster: clusterService(node),
    Auth: authService(node, callers),
    Health: healthService(node),
  };
}
