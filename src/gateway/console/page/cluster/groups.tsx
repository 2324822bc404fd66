import type { VNode } from "preact";
import { formatNumber } from "../../format.ts";
import type { GroupReport } from "../../reports.ts";

const COLUMNS = Object.entries<(group: GroupReport) => string>({
  Leader: ({ leader }) => leader ?? "–",
  Shards: ({ shards }) => formatNumber(shards),
  Keys: ({ keys }) => formatNumber(keys),
});

/** A row for each group of a sharded cluster, in the style of the members. */
export function Groups({ groups }: { readonly groups: readonly GroupReport[] }): VNode {
  return (
    <section class="card">
      <table class="members" aria-label="Groups">
        <thead>
          <tr>
            <th class="name">Group</th>
            <th class="role">State</th>
            {COLUMNS.map(([label]) => (
              <th key={label}>{label}</th>
            ))}
          </tr>
        </thead>
        <tbody>
          {groups.map((group) => (
            <tr key={group.name}>
              <th scope="row" class="name">
                <strong>{group.name}</strong> <small class="muted">{group.members.join(", ")}</small>
              </th>
              <td class="role">
                <span class={`pill ${group.leader === undefined ? "critical" : "neutral"}`}>
                  {group.state}
                </span>
              </td>
              {COLUMNS.map(([label, of]) => (
                <td key={label} data-label={label}>
                  {of(group)}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}
