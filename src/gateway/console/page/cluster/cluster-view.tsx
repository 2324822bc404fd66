import type { VNode } from "preact";
import { useMemo } from "preact/hooks";
import { counted, formatNumber, withLocalTimes } from "../../format.ts";
import type { ClusterReport, FindingReport } from "../../reports.ts";
import { Facts } from "../facts.tsx";
import { Activity } from "./activity.tsx";
import { ClusterMap } from "./cluster-map.tsx";
import { Groups } from "./groups.tsx";
import { Members } from "./members.tsx";

const HEADLINES = {
  healthy: "The cluster is healthy",
  degraded: "The cluster is degraded",
  unavailable: "The cluster is unavailable",
  diverged: "The members have diverged",
  unknown: "The cluster's health is unknown",
} as const;

interface ClusterProps {
  readonly report: ClusterReport;
  /** Whether the node has failed to answer since it made the report. */
  readonly isStale: boolean;
}

/** Shows the current cluster status and this node's activity over the last hour. */
export function ClusterView({ report, isStale }: ClusterProps): VNode {
  const { members, findings } = report;
  const advice = findings.filter(({ severity }) => severity === "advice");
  const activity = useMemo(() => <Activity members={members} />, [members.map(({ name }) => name).join()]);
  return (
    <>
      {isStale ? (
        <section class="summary">
          <div>
            <h1>{HEADLINES.unknown}</h1>
            <p class="muted">The node that serves this page does not answer. Below is its last report.</p>
          </div>
        </section>
      ) : (
        <Summary report={report} />
      )}
      <section class="card cluster">
        <ClusterMap report={report} />
        <Members members={members} />
      </section>
      <Findings label="Findings" findings={findings.filter((finding) => !advice.includes(finding))} />
      {report.groups.length > 0 && <Groups groups={report.groups} />}
      {activity}
      {report.backups.length > 0 && <Backups backups={report.backups} />}
      {advice.length > 0 && (
        <details>
          <summary>{counted(advice.length, "piece")} of advice</summary>
          <Findings label="Advice" findings={advice} />
        </details>
      )}
    </>
  );
}

function Summary({ report }: { readonly report: ClusterReport }): VNode {
  const { verdict, leader, ledFor, outage, members, spareVoters } = report;
  const answering = members.filter(({ figures: metrics }) => metrics !== undefined).length;
  const elected = ledFor === undefined ? "" : `, elected ${ledFor} ago`;
  const leadership = leader === undefined ? "There is no leader yet" : `${leader} is the leader${elected}`;
  const facts = {
    Answering: `${answering} of ${members.length}`,
    "Can lose": spareVoters === undefined ? "–" : counted(spareVoters, "voter"),
    Keys: formatNumber(report.keys),
    [report.groups.length === 0 ? "Revisions/s" : "Root revs/s"]: formatNumber(report.revisionsPerSecond),
  };
  return (
    <section class="summary">
      <div>
        <h1>{HEADLINES[verdict ?? "unknown"]}</h1>
        <p class="muted">{outage ?? leadership}</p>
      </div>
      <Facts facts={facts} />
    </section>
  );
}

function Backups({ backups }: Pick<ClusterReport, "backups">): VNode {
  return (
    <section class="card">
      <table class="members" aria-label="Backups">
        <thead>
          <tr>
            <th class="name">Backup</th>
            <th class="role">State</th>
            <th>Age</th>
          </tr>
        </thead>
        <tbody>
          {backups.map(({ name, age, isLate }) => (
            <tr key={name}>
              <th scope="row" class="name">
                {name}
              </th>
              <td class="role">
                <span class={`pill ${isLate ? "critical" : "neutral"}`}>{isLate ? "late" : "ok"}</span>
              </td>
              <td data-label="Age">{age}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}

function Findings(props: { readonly label: string; readonly findings: readonly FindingReport[] }): VNode {
  return (
    <ul class="findings" aria-label={props.label}>
      {props.findings.map(({ severity, subject, evidence, consequence, remedy }, index) => (
        <li key={index} class={`notice ${severity}`}>
          <span class="pill">{severity}</span>
          <div>
            <strong>
              {subject}: {withLocalTimes(evidence)}
            </strong>
            <p class="muted">{consequence}</p>
          </div>
          <code>{remedy.replaceAll("; ", "\n")}</code>
        </li>
      ))}
    </ul>
  );
}
