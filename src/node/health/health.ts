import { GROUP_ZERO } from "../../base/ids.ts";
import type { NodeDeps } from "../node-deps.ts";
import { Alarms } from "./alarms.ts";
import { Counters } from "./counters.ts";
import { Measures } from "./measures.ts";
import { Space, type SpaceLimits } from "./space.ts";

/** A node's counters, alarms, disk space and measurements. */
export class Health {
  readonly counters = new Counters();
  readonly alarms: Alarms;
  readonly space: Space;
  readonly measures: Measures;

  /** `settings`: those that should be the same at all members. */
  constructor(deps: NodeDeps, limits: SpaceLimits, settings: ReadonlyMap<string, string> = new Map()) {
    const { clock, log, disk, machine, storage } = deps;
    const snapshots = storage.snapshots(GROUP_ZERO);
    this.alarms = new Alarms(log);
    this.space = new Space(limits, { clock, alarms: this.alarms, disk });
    this.measures = new Measures({ clock, space: this.space, snapshots, machine, settings });
  }
}
