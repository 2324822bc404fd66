import { EXIT_CODES, type ExitCode } from "../../../base/exit-codes.ts";
import { fullLabelOf } from "../../../kube/objects/names.ts";
import { fieldLine, pathText, visible } from "../../../kube/objects/object-text.ts";
import { type ObjectChange, objectChanges, spanSince } from "../../../kube/past/changes.ts";
import { selectorOf } from "../../../kube/past/registry.ts";
import type { Run } from "../../shared/program/command.ts";
import { printForPeople, printResult } from "../../shared/program/output.ts";
import type { Result } from "../../shared/program/result.ts";
import { momentOption } from "../../shared/syntax/moment-option.ts";
import { stampFields } from "../data/change-lines.ts";
import { showingOf } from "./decoded.ts";
import { inRegistry, type KubeRun, nameFields, withKubernetes } from "./registry-job.ts";

const SINCE_MS = 3_600_000;

export async function changes(run: Run): Promise<ExitCode> {
  const since = momentOption(run.args, "since") ?? new Date(Date.now() - SINCE_MS);
  const count = await withKubernetes(run, (kube) => printChanges(kube, since));
  const hint = run.args.flag("all") ? "" : "; --all adds leases, events and status";
  if (count === 0)
    printForPeople(run, { note: `kvcli: no such changes since ${since.toISOString()}${hint}\n` });
  return EXIT_CODES.done;
}

/** Returns their number. */
function printChanges(run: KubeRun, since: Date): Promise<number> {
  const how = { isAll: run.args.flag("all"), showsSecrets: run.args.flag("show-secrets") };
  const typed = run.args.flag("all-namespaces") ? { ...run.typed, namespace: undefined } : run.typed;
  return inRegistry(run, async (registry, clearProgress) => {
    const query = {
      ...(await selectorOf(registry, typed)),
      ...(await spanSince(registry, since)),
      ...how,
    };
    let count = 0;
    for await (const page of objectChanges(registry, query)) {
      if (page.length > 0 && run.terminal.isOutputTty) clearProgress();
      for (const change of page) printResult(run, resultOf(run, change));
      count += page.length;
      await run.terminal.flushed();
    }
    return count;
  });
}

function resultOf(run: Run, change: ObjectChange): Result {
  const { name, what, revision, time, manager, fields, flaw } = change;
  const text = (): string => {
    const words = [
      time?.toISOString() ?? `rev=${revision}`,
      what.padEnd("terminating".length),
      fullLabelOf(name),
    ];
    const head = visible([...words, ...(manager ? [`manager=${manager}`] : [])].join("  "));
    const details = flaw ? [`(${flaw})`] : fields.map((field) => fieldLine(field, showingOf(run)));
    return `${[head, ...details].join("\n    ")}\n`;
  };
  const json = () => ({
    change: what,
    ...nameFields(name),
    revision,
    ...stampFields(change),
    manager: manager ?? null,
    fields: fields.map((field) => ({ ...field, path: pathText(field.path) })),
    ...(flaw && { unreadable: flaw }),
  });
  return { kind: "kube-change", json, text };
}
