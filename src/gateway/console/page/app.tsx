import type { VNode } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import { KUBERNETES_KEYS } from "../api.ts";
import { escaped, keyLabel } from "../bytes-text.ts";
import { findingsText, timeText } from "../format.ts";
import { covers, coversAll } from "../key-ranges.ts";
import type { ClusterReport } from "../reports.ts";
import { ChangesView } from "./changes-view.tsx";
import { ClusterView } from "./cluster/cluster-view.tsx";
import { isShortcut, moveInTree } from "./keyboard.ts";
import { KeysView } from "./keys/keys-view.tsx";
import { KubeView } from "./kube/kube-view.tsx";
import { AuditView } from "./lists/audit-view.tsx";
import { LoadView } from "./lists/load-view.tsx";
import { LocksView } from "./lists/locks-view.tsx";
import { PrincipalsView } from "./lists/principals-view.tsx";
import { SpaceView } from "./lists/space-view.tsx";
import { Notice } from "./notice.tsx";
import { PastView } from "./past/past-view.tsx";
import { type Contact, ContactContext, type Polled, useAnswer, usePoll } from "./polling.ts";
import { ADMIN_VIEWS, linkTo, type Route, useRoute, VIEWS } from "./route.ts";
import { switchTheme } from "./theme.ts";
import { hasUnsaved } from "./unsaved.ts";
import { useViewer } from "./viewer.ts";

const POLL_MS = 500;
/** The other views show only the health, and each poll makes the node ask all members. */
const HEALTH_POLL_MS = 2_500;
const SHORTCUTS: Readonly<Record<Route["view"], Readonly<Record<string, string>>>> = {
  cluster: { p: "plots", "← →": "move in time" },
  keys: { "/": "search", "↑ ↓ ← →": "move", r: "reload", n: "new", e: "edit", d: "delete" },
  changes: { "/": "prefix", p: "pause" },
  past: { "/": "prefix", r: "reload", u: "restore" },
  space: { "/": "prefix", r: "reload", u: "up" },
  locks: {},
  load: {},
  audit: { "/": "filter", r: "reload" },
  principals: {},
  kubernetes: { "/": "namespace", r: "reload" },
};
/** These views show one prefix at a time. */
const PREFIX_VIEWS: readonly string[] = ["changes", "past", "space"];
/** The effects that need write access. */
const WRITING: readonly (string | undefined)[] = ["new", "edit", "delete", "restore"];

interface Health {
  readonly tone: string;
  readonly text: string;
}

/** The frame around the views. It shows the cluster's health in all of them. */
export function App(): VNode {
  const { api, node, version, root, writable, signOut } = useViewer();
  const mayWrite = writable.length > 0;
  const route = useRoute();
  const { view } = route;
  const periodMs = view === "cluster" ? POLL_MS : HEALTH_POLL_MS;
  const cluster = usePoll(() => api.cluster(), periodMs, periodMs);
  const { value: report, problem } = cluster;
  const health = healthOf(cluster);
  const contact = contactOf(cluster);
  useEffect(() => {
    document.title = `${health.text} · ${node} · kvd`;
    // An editor with unsaved text stays, and asks for another token itself.
    if (contact === "refused" && !hasUnsaved()) signOut(problem?.detail);
  }, [health.text, problem]);
  // Only the cluster view depends on the report. The others are not re-rendered when it changes.
  const other = useMemo(() => otherView(route, root), [route, root]);
  // The report of an outage is current itself.
  const isStale = view === "cluster" ? problem !== undefined : contact !== "live";
  const shortcuts = Object.entries({ "1–9": "views", ...SHORTCUTS[view], t: "theme" }).filter(
    ([, effect]) => mayWrite || !WRITING.includes(effect),
  );
  return (
    <>
      <Header view={view} health={health} />
      <main class="stack">
        <Notice text={isStale ? stalenessOf(cluster) : undefined} />
        {problem && report && <OtherConsoles members={report.members} />}
        {!mayWrite && <ReadOnly key={view} view={view} />}
        <Prefixes route={route} />
        <div class={isStale ? "stack grow stale" : "stack grow"}>
          <ContactContext.Provider value={contact}>
            {other ?? (report && <ClusterView report={report} isStale={isStale} />)}
          </ContactContext.Provider>
        </div>
      </main>
      <footer class="muted">
        <span>
          kvd {version} at {node} · <a href="docs">HTTP interface</a>
        </span>
        {shortcuts.map(([key, effect]) => (
          <span key={key} class="wide-only">
            <kbd>{key}</kbd> {effect}
          </span>
        ))}
      </footer>
    </>
  );
}

function OtherConsoles({ members }: Pick<ClusterReport, "members">): VNode | null {
  const { node } = useViewer();
  const others = members.filter(({ name, consoleUrl }) => name !== node && consoleUrl !== undefined);
  return others.length === 0 ? null : (
    <nav class="notice advice" aria-label="Other consoles">
      Open the console of{" "}
      {others.map(({ name, consoleUrl }) => (
        <a key={name} class="example" href={`${consoleUrl}${location.hash}`}>
          {name}
        </a>
      ))}
    </nav>
  );
}

/** Tells a reader why the shortcut of a write does nothing. */
function ReadOnly({ view }: Pick<Route, "view">): VNode {
  const [effect, setEffect] = useState<string>();
  useEffect(() => {
    const note = (event: KeyboardEvent): void =>
      setEffect(isShortcut(event) ? SHORTCUTS[view][event.key] : undefined);
    addEventListener("keydown", note, { capture: true });
    return () => removeEventListener("keydown", note, { capture: true });
  }, []);
  const text = "Your token is read-only. To change keys, sign in with one that has write access.";
  return <Notice text={WRITING.includes(effect) ? text : undefined} />;
}

/** A user who may read several prefixes needs links to the others. */
function Prefixes({ route: { view, settings } }: { readonly route: Route }): VNode | null {
  const { prefixes } = useViewer();
  if (prefixes.length < 2 || !PREFIX_VIEWS.includes(view)) return null;
  return (
    <nav class="muted" aria-label="Prefixes">
      Your prefixes:{" "}
      {prefixes.map((prefix) => (
        <a key={escaped(prefix)} class="example" href={linkTo(view, prefix, settings)}>
          {keyLabel(prefix)}
        </a>
      ))}
    </nav>
  );
}

function otherView(route: Route, root: Uint8Array): VNode | undefined {
  const { view, at } = route;
  return {
    cluster: undefined,
    keys: <KeysView selected={at} />,
    changes: <ChangesView key={escaped(at ?? root)} prefix={at ?? root} />,
    past: <PastView route={route} />,
    space: <SpaceView route={route} />,
    locks: <LocksView />,
    load: <LoadView route={route} />,
    audit: <AuditView route={route} />,
    principals: <PrincipalsView />,
    kubernetes: <KubeView route={route} />,
  }[view];
}

function Header({ view, health }: { readonly view: Route["view"]; readonly health: Health }): VNode {
  const { api, readable, writable, prefixes, node, principal, isAdmin, signOut } = useViewer();
  const { value: hasKubernetes } = useAnswer(
    async () => covers(readable, KUBERNETES_KEYS) && Boolean((await api.namespaces().next()).value?.length),
    api,
  );
  useEffect(() => {
    if (hasKubernetes && location.hash === "") location.replace(linkTo("kubernetes"));
  }, [hasKubernetes]);
  const hidden: readonly string[] = [
    ...(isAdmin ? [] : ADMIN_VIEWS),
    ...(prefixes.length > 0 ? [] : PREFIX_VIEWS),
    ...(coversAll(readable) ? [] : ["locks"]),
    ...(hasKubernetes ? [] : ["kubernetes"]),
  ];
  const views = VIEWS.filter((name) => !hidden.includes(name));
  return (
    <header>
      <span class="brand">
        kvd <span class="muted">{node}</span>
      </span>
      <nav aria-label="Views">
        {views.map((name, index) => (
          <a
            key={name}
            href={linkTo(name)}
            aria-current={name === view && "page"}
            aria-keyshortcuts={`${hasKubernetes ? index : index + 1}`}
            onKeyDown={moveInTree}
          >
            {name}
          </a>
        ))}
      </nav>
      <div class="bar session">
        <span role="status" class={`pill health ${health.tone}`}>
          {health.text}
        </span>
        {principal !== undefined && (
          <>
            <span class="muted wide-only">
              {writable.length > 0 ? principal : `${principal} (read-only)`}
            </span>
            <button type="button" onClick={() => signOut()}>
              Sign out
            </button>
          </>
        )}
        <button type="button" aria-label="Switch the theme" aria-keyshortcuts="t" onClick={switchTheme}>
          ◐
        </button>
      </div>
    </header>
  );
}

function contactOf({ value: report, problem }: Polled<ClusterReport>): Contact {
  if (problem?.code === "unauthenticated") return "refused";
  return problem === undefined && report?.outage === undefined ? "live" : "lost";
}

function stalenessOf({ value: report, wallMs, problem }: Polled<ClusterReport>): string {
  if (problem === undefined)
    return `The cluster is unavailable, so this view may be out of date: ${report?.outage}`;
  return `No update${wallMs === undefined ? "" : ` since ${timeText(wallMs)}`}: ${problem.detail}`;
}

function healthOf({ value: report, problem }: Polled<ClusterReport>): Health {
  if (problem !== undefined) return { tone: "critical", text: "No contact" };
  if (report === undefined) return { tone: "neutral", text: "Connecting" };
  if (report.outage !== undefined) return { tone: "critical", text: "Unavailable" };
  const worst = report.findings.find(({ severity }) => severity !== "advice");
  return worst === undefined
    ? { tone: "good", text: "Healthy" }
    : { tone: worst.severity, text: findingsText(report.findings) };
}
