import type { VNode } from "preact";
import { formatNumber } from "../../format.ts";
import type { MemberMetrics, MemberReport, PathReport } from "../../reports.ts";
import { colourOf } from "../theme.ts";

/** Smaller losses would be shown as 0.0 %. */
const LOSS_MIN = 0.001;

const COLUMNS = Object.entries<(metrics: MemberMetrics) => string>({
  Lag: ({ lagSlots }) => formatNumber(lagSlots),
  "Writes/s": ({ writesPerSecond }) => formatNumber(writesPerSecond),
  "Reads/s": ({ readsPerSecond }) => formatNumber(readsPerSecond),
  "Write p99": ({ writeP99Ms }) => formatNumber(writeP99Ms, "ms"),
  "Sync p99": ({ syncP99Ms }) => formatNumber(syncP99Ms, "ms"),
  "In use": ({ stored }) => stored,
  "On disk": ({ onDisk }) => onDisk ?? "-",
});

const TONES: Readonly<Record<string, string>> = {
  leader: "good",
  follower: "neutral",
  learner: "neutral",
  "no answer": "critical",
};

/** A row for each member. On a narrow screen each row becomes a block, labeled by `data-label`. */
export function Members({ members }: { readonly members: readonly MemberReport[] }): VNode {
  return (
    <table class="members" aria-label="Members">
      <thead>
        <tr>
          <th class="name">Member</th>
          <th class="role">Role</th>
          {COLUMNS.map(([label]) => (
            <th key={label}>{label}</th>
          ))}
          <th class="paths">Round trip to</th>
        </tr>
      </thead>
      <tbody>
        {members.map(({ name, endpoint, role, copy, figures: metrics, paths }) => (
          <tr key={name} class={metrics === undefined ? "silent" : ""}>
            <th scope="row" class="name">
              <strong class={`swatch ${colourOf(name, members)}`}>{name}</strong>{" "}
              <small class="muted">{metrics?.version}</small>
              <p class="muted">{endpoint}</p>
              {copy !== undefined && <p class="muted">{copy}</p>}
              {metrics?.door !== undefined && (
                <p class={metrics.door === "down" ? "title critical" : "muted"}>etcd: {metrics.door}</p>
              )}
            </th>
            <td class="role">
              <span class={`pill ${TONES[role] ?? "warning"}`}>{role}</span>
            </td>
            {COLUMNS.map(([label, of]) => (
              <td key={label} data-label={label}>
                {metrics === undefined ? "–" : of(metrics)}
              </td>
            ))}
            <td class="paths" data-label="Round trip to">
              {paths.map((path) => (
                <Path key={path.to} {...path} />
              ))}
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}

function Path({ to, up, rttMs, loss }: PathReport): VNode {
  return (
    <p>
      <span class="muted">{to}</span>{" "}
      {up ? formatNumber(rttMs, "ms") : <span class="title critical">no link</span>}
      {loss >= LOSS_MIN && <span class="title warning"> {(100 * loss).toFixed(1)}% lost</span>}
    </p>
  );
}
