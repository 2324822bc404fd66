import type { VNode } from "preact";
import type { ClusterReport, MemberReport } from "../../reports.ts";
import { colourOf } from "../theme.ts";

const RING = 78;
/** This many characters fit into a circle. Names tend to differ at their end. */
const LABEL_MAX = 4;

/** The members on a ring, with a line for each path. The table beside it has the same facts as text. */
export function ClusterMap({ report: { members, leader } }: { readonly report: ClusterReport }): VNode {
  const placed = members.map((member, index) => {
    const angle = (2 * Math.PI * index) / members.length;
    return { ...member, x: RING * Math.sin(angle), y: -RING * Math.cos(angle) };
  });
  const middle = (Math.max(...placed.map(({ y }) => y)) - RING) / 2;
  const radius = members.length > 5 ? 19 : 25;
  return (
    <svg
      class="map"
      viewBox={`-115 ${middle - 112} 230 224`}
      role="img"
      aria-label="Cluster members and network links"
    >
      {placed.flatMap((from, index) =>
        placed
          .slice(index + 1)
          .map((to) => (
            <line
              key={`${from.name} ${to.name}`}
              class={pathClass(from, to, leader)}
              x1={from.x}
              y1={from.y}
              x2={to.x}
              y2={to.y}
            />
          )),
      )}
      {placed.map(({ name, role, figures: metrics, x, y }) => (
        <g
          key={name}
          class={metrics === undefined ? "critical" : colourOf(name, members)}
          data-leads={`${name === leader}`}
          transform={`translate(${x} ${y})`}
        >
          <title>{`${name}: ${role}`}</title>
          {name === leader && <circle class="halo" r={radius + 7} />}
          <circle r={radius} />
          <text>{name.length > LABEL_MAX ? `…${name.slice(1 - LABEL_MAX)}` : name}</text>
        </g>
      ))}
    </svg>
  );
}

function pathClass(one: MemberReport, other: MemberReport, leader: string | undefined): string {
  const reaches = ({ paths }: MemberReport, { name }: MemberReport) =>
    paths.some(({ to, up }) => up && to === name);
  if (!reaches(one, other) || !reaches(other, one)) return "critical";
  return one.name === leader || other.name === leader ? "good" : "neutral";
}
