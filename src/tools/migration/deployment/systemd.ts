import { readFileSync } from "node:fs";
import { readStat } from "../../../system/processes/process-identity.ts";
import { execute } from "./services.ts";

export const USUAL_UNIT = "etcd.service";

/** A unit's effective properties, with drop-ins and specifiers applied. Empty without systemd. */
export async function propertiesOf(unit: string): Promise<(name: string) => readonly string[]> {
  const lines = (await execute("systemctl", ["show", "--", unit], "").catch(() => "")).split("\n");
  return (name) =>
    lines.flatMap((line) => (line.startsWith(`${name}=`) && line.slice(name.length + 1)) || []);
}

/** The unit whose main process is this process or its parent shell. */
export async function unitOf(pid: number): Promise<string | undefined> {
  const [unit, own] = [pid, "self"].map(
    (one) =>
      /\/system\.slice\/(?:.*\/)?([^/\n]+\.service)$/m.exec(readFileSync(`/proc/${one}/cgroup`, "utf8"))?.[1],
  );
  if (unit === undefined || unit === own) return undefined;
  const main = Number((await propertiesOf(unit))("MainPID")[0]);
  return main === pid || main === readStat(pid)?.parent ? unit : undefined;
}

/** Whether the unit is enabled at boot. */
export function isEnabled(unit: string): Promise<boolean> {
  return execute("systemctl", ["is-enabled", "--", unit], "").then(
    (state) => state.trim() === "enabled",
    () => false,
  );
}
