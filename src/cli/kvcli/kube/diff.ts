import { hasCode } from "../../../core/base/errors.ts";
import { differencesOf } from "../../../tools/kube/files/file-objects.ts";
import { selectorOf } from "../../../tools/kube/past/registry.ts";
import type { Run } from "../../shared/program/command.ts";
import { EXIT_CODES, type ExitCode } from "../../shared/program/exit-codes.ts";
import { printForPeople, printResult } from "../../shared/program/output.ts";
import { changeJson, changeText, tellingOf } from "./change-lines.ts";
import { inRegistry, typedOf } from "./registry-job.ts";
import { withSnapshot } from "./snapshot-file.ts";

/** Prints the differences between two snapshot files. Like `kvcli diff`, it exits with code 0 either way. */
export function diff(run: Run): Promise<ExitCode> {
  return withSnapshot(run, run.args.text("old"), ({ client }) =>
    withSnapshot(run, run.args.text("new"), (file) =>
      inRegistry(file, async (newer, beforeOutput) => {
        const older = { ...newer, client };
        // Either file may lack the definition of a kind.
        const selector = await selectorOf(newer, typedOf(run)).catch((error: unknown) =>
          hasCode(error, "bad_request") ? selectorOf(older, typedOf(run)) : Promise.reject(error),
        );
        const query = { ...selector, ...tellingOf(run) };
        let [shown, hidden] = [0, 0];
        for await (const change of differencesOf(older, newer, query)) {
          if (change.isDerived && !query.isAll && query.resource === undefined) {
            hidden++;
            continue;
          }
          beforeOutput();
          printResult(run, {
            kind: "kube-difference",
            json: () => changeJson(change),
            text: () => changeText(run, change),
          });
          shown++;
          await run.terminal.flushed();
        }
        const more = hidden > 0 ? `; --all adds ${hidden} managed by controllers` : "";
        printForPeople(run, {
          note: `kvcli: ${shown === 1 ? "1 object differs" : `${shown} objects differ`}${more}\n`,
        });
        return EXIT_CODES.done;
      }),
    ),
  );
}
