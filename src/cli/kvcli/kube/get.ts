import { notFound, usageError } from "../../../core/base/program-error.ts";
import { fullLabelOf, isTransient } from "../../../tools/kube/objects/names.ts";
import { shownObject, storedText, visible } from "../../../tools/kube/objects/object-text.ts";
import { objectIn, readStored } from "../../../tools/kube/objects/stored-object.ts";
import { type KeyReader, objectsOf, selectorOf } from "../../../tools/kube/past/registry.ts";
import { labelTestOf } from "../../../tools/kube/past/scope.ts";
import type { Run } from "../../shared/program/command.ts";
import { EXIT_CODES, type ExitCode } from "../../shared/program/exit-codes.ts";
import { printResult } from "../../shared/program/output.ts";
import { showingOf } from "./decoded.ts";
import {
  inRegistry,
  type KubeRun,
  nameFields,
  snapshotPathOf,
  typedOf,
  withKubernetes,
} from "./registry-job.ts";
import { withSnapshot } from "./snapshot-file.ts";

export function get(run: Run): Promise<ExitCode> {
  const path = snapshotPathOf(run);
  if (path !== undefined) return withSnapshot(run, path, printObjects);
  if (run.args.has("from"))
    throw usageError("--from: specify a snapshot file; kvadm backup restore --out creates one from a backup");
  return withKubernetes(run, printObjects);
}

function printObjects(run: KubeRun<KeyReader>): Promise<ExitCode> {
  const labels = run.args.optionalText("selector");
  const test = labels === undefined ? undefined : labelTestOf(labels);
  return inRegistry(run, async (registry, beforeOutput) => {
    const selector = await selectorOf(registry, typedOf(run));
    const isWhole = selector.name !== undefined || run.args.flag("yaml");
    let count = 0;
    for await (const { name, record } of objectsOf(registry, selector)) {
      if (
        (selector.resource === undefined && isTransient(name.resource)) ||
        test?.(objectIn(record)) === false
      )
        continue;
      const stored = isWhole ? (readStored(record.value) ?? { flaw: "a non-Kubernetes value" }) : undefined;
      const content = () =>
        stored?.object
          ? { content: shownObject(stored.object, showingOf(run)) }
          : { unreadable: stored?.flaw };
      beforeOutput();
      printResult(run, {
        kind: "kube-object",
        json: () => ({
          ...nameFields(name),
          revision: record.modRevision,
          bytes: record.value.length,
          ...content(),
        }),
        text: () =>
          stored
            ? `${count > 0 ? "---\n" : ""}${storedText(stored, showingOf(run))}\n`
            : `${visible(fullLabelOf(name))}\n`,
      });
      count++;
      await run.terminal.flushed();
    }
    if (count === 0) throw notFound("object not found; omit its name or namespace to list more");
    return EXIT_CODES.done;
  });
}
