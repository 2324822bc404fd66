import { isIP } from "node:net";
import type { Client } from "../../../client/client.ts";
import { ELECTION_TIMEOUT_MS } from "../../../core/base/limits.ts";
import { hasMetric, metricOf } from "../../../core/base/metrics.ts";
import type { Address } from "../../../core/base/seams.ts";
import { formatEndpoint, isLoopback } from "../../../core/base/text/endpoint-text.ts";
import { HISTORY_WINDOW } from "../../../node/runtime/history/compaction.ts";
import { COPIED_SETTINGS } from "../../../node/settings/inheritance-table.ts";
import { LIST_FILE, OWN_ADDRESS, REACHES, TRUST_FILE, trustIn } from "../../../node/settings/inherited.ts";
import type { NodePlan } from "../../../node/settings/node-file.ts";
import { CERTIFICATE_FILE } from "../../../node/storage/format/schema.ts";
import { certificatesIn } from "../../../system/io/certificates.ts";
import { showDuration } from "../../../system/text/duration.ts";
import { awaitMembers, leaderOf, type PolledMember } from "../../../tools/monitor/poll.ts";
import type { Run } from "../../shared/program/command.ts";
import { timeoutOf } from "../../shared/session/session.ts";
import { sharedHostsOf } from "../secrets/shared-hosts.ts";
import { certificateFor, type Joiner } from "./joiner-certificate.ts";

/** Without an etcd listener, a member inherits only these, and only if they were set. Most node files then keep their older format. */
const DEFAULTS: Readonly<Record<string, string>> = {
  election_timeout: showDuration(ELECTION_TIMEOUT_MS),
  "history.age": showDuration(HISTORY_WINDOW.ageMs),
  "history.revisions": `${HISTORY_WINDOW.revisions}`,
  "disk.quota": "none",
};

/** The settings that a new member needs to match the others. */
export interface Inheritance extends Pick<NodePlan, "tls" | "inherited"> {
  /** What is inherited. */
  readonly notes: readonly string[];
  /** What the new member lacks. */
  readonly warnings: readonly string[];
}

/** Asks a member with an etcd listener, or else the leader. Rejects with a ProgramError for an unusable CA or certificate. */
export async function inheritanceOf(
  run: Run,
  client: Client,
  joiner: Joiner,
  isEncrypted: boolean,
): Promise<Inheritance> {
  const polled = await awaitMembers(client, timeoutOf(run), (all) =>
    all.every(({ name, status }) => status !== undefined || name === joiner.name),
  );
  const others = polled.filter(({ name }) => name !== joiner.name);
  if (!isEncrypted) return { ...changedDefaults(others), notes: [], warnings: [] };
  const model = others.find(({ status }) => hasMetric(status?.measures, "door_port"));
  const certified =
    model ?? others.find(({ status }) => hasMetric(status?.measures, "certificate_expiry_ms"));
  const text = certified === undefined ? "" : await client.operator.certificates(certified.address);
  // The poll has the addresses at which this machine reaches the members, which may be loopback.
  const { members } = (await client.operator.members()).membership;
  const running = members.filter(({ name }) => others.some((one) => one.name === name && one.status));
  const { tls, flaw } = await certificateFor(run, joiner, certificatesIn(text), (issuers) =>
    sharedHostsOf(client, running, issuers),
  );
  const { warnings, ...copied } =
    model === undefined
      ? { ...changedDefaults(others), notes: [], warnings: [] }
      : copiedFrom({ ...model, certificates: text }, joiner, members, tls !== undefined);
  // With an etcd listener to inherit, its warning already says that there is no certificate.
  const isFlawNew = model === undefined || tls !== undefined;
  const all = [...warnings, isFlawNew ? flaw : undefined, httpsWarning(joiner, others)];
  return { ...(tls !== undefined && { tls }), ...copied, warnings: all.filter((one) => one !== undefined) };
}

/** The settings, etcd listener and trusted CAs of `model`. */
function copiedFrom(
  model: PolledMember & { readonly certificates: string },
  joiner: Joiner,
  members: readonly Joiner[],
  isCertified: boolean,
): Inheritance {
  const { ca, crl } = trustIn(model.certificates);
  const reported = [...(model.status?.measures?.settings ?? [])];
  const obstacle = etcdApiObstacle(
    joiner,
    members,
    certificatesIn(model.certificates).length > 0 && !isCertified,
  );
  const settings = {
    ...Object.fromEntries(reported.filter(([name, value]) => COPIED_SETTINGS.has(name) && value !== "none")),
    ...(obstacle === undefined && etcdListenerOf(model, joiner.address)),
    // Under this name, the file's CAs authenticate no clients.
    ...(ca === "" && isCertified && { "tls.cert": CERTIFICATE_FILE, "tls.key": CERTIFICATE_FILE }),
    ...(ca && { "tls.ca": TRUST_FILE }),
    ...(crl !== undefined && { "tls.crl": crl === "" ? LIST_FILE : TRUST_FILE }),
  };
  const warnings = [
    obstacle && `${joiner.name} gets no etcd listener, unlike ${model.name}, because ${obstacle}`,
    crl === "" &&
      `the revocation list of ${model.name} is too long for this file, or unusable: ` +
        `before ${joiner.name} starts, set its tls.crl, or copy the list to ${LIST_FILE} in its data directory`,
  ].filter((one) => typeof one === "string");
  const notes = obstacle ? [] : [`${joiner.name} gets the etcd listener and trust settings of ${model.name}`];
  return { inherited: { settings, trust: (ca ?? "") + (crl ?? "") }, notes, warnings };
}

/** Opening a port to the network is left to the operator, because some clusters serve HTTPS on selected nodes only. */
function httpsWarning({ name }: Joiner, others: readonly PolledMember[]): string | undefined {
  const servers = others
    .filter(({ status }) =>
      status?.listeners?.some(({ api, scope }) => api === "http" && scope === "network"),
    )
    .map((one) => one.name);
  if (servers.length === 0) return undefined;
  return (
    `${name} does not inherit the HTTPS listener of ${servers.join(", ")}, and serves HTTP only on loopback by default: ` +
    "before it starts, make sure that its kvd.yaml has http.listen, and their other http and tls settings"
  );
}

/** A certificate and nothing else, for a node that is configured in full by its own settings. */
export async function certificateOnly(run: Run, joiner: Joiner, isEncrypted: boolean): Promise<Inheritance> {
  const { tls, flaw } = isEncrypted ? await certificateFor(run, joiner, [], async () => []) : {};
  return { ...(tls !== undefined && { tls }), notes: [], warnings: flaw === undefined ? [] : [flaw] };
}

function changedDefaults(members: readonly PolledMember[]): Pick<NodePlan, "inherited"> {
  const model = leaderOf(members) ?? members.find(({ status }) => status !== undefined);
  const reported = [...(model?.status?.measures?.settings ?? [])];
  const changed = reported.filter(([name, value]) => (DEFAULTS[name] ?? value) !== value);
  return changed.length === 0 ? {} : { inherited: { settings: Object.fromEntries(changed), trust: "" } };
}

function etcdApiObstacle(
  { name, address }: Joiner,
  members: readonly Joiner[],
  lacksCertificate: boolean,
): string | undefined {
  const others = members.filter((member) => member.name !== name);
  if (others.some((other) => other.address.host === address.host || isLoopback(other.address)))
    return "they run on the same machine: set its etcd.listen";
  return lacksCertificate
    ? "it has no certificate from the same CA: repeat kvadm member add with --ca DIR, or with --cert and --key"
    : undefined;
}

function etcdListenerOf({ status }: PolledMember, { host: own }: Address): Readonly<Record<string, string>> {
  const ports = { "etcd.listen": "door_port", "etcd.metrics_listen": "door_metrics_port" } as const;
  return Object.fromEntries(
    Object.entries(ports).flatMap(([setting, metric]) => {
      const [reach, port] = [status?.measures?.settings.get(setting), metricOf(status?.measures, metric)];
      const host =
        reach === OWN_ADDRESS && isIP(own) !== 0
          ? own
          : Object.keys(REACHES).find((one) => REACHES[one] === reach);
      return port === undefined ? [] : [[setting, formatEndpoint({ host: host ?? "0.0.0.0", port })]];
    }),
  );
}
