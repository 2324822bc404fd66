import { equalBytes } from "../../../core/base/bytes.ts";
import { notFound } from "../../../core/base/program-error.ts";
import { fullLabelOf, isTransient, pathOf } from "../objects/names.ts";
import { visible } from "../objects/object-text.ts";
import { objectIn } from "../objects/stored-object.ts";
import { type Candidate, candidateOf } from "../past/candidate.ts";
import { changeOf, type ObjectChange, type Telling } from "../past/changes.ts";
import { refuseTooMany } from "../past/choice.ts";
import { type Manifests, outcomeOf } from "../past/object-restore.ts";
import { roundsOf } from "../past/ownership.ts";
import { objectsOf, type Registry, recordOf, type Selector } from "../past/registry.ts";
import type { Scope } from "../past/scope.ts";
import { warningsOf } from "../past/warnings.ts";

/** The differences between two states, in key order. */
export async function* differencesOf(
  older: Registry,
  newer: Registry,
  query: Selector & Telling,
): AsyncGenerator<ObjectChange> {
  const [olds, news] = [objectsOf(older, query), objectsOf(newer, query)];
  const next = async (objects: typeof olds) => {
    const { done, value } = await objects.next();
    return done ? undefined : { ...value, path: Buffer.from(pathOf(value.name)) };
  };
  let [old, now] = [await next(olds), await next(news)];
  for (let first = old ?? now; first !== undefined; first = old ?? now) {
    const order = old && now ? old.path.compare(now.path) : old ? -1 : 1;
    const [before, after] = [order <= 0 ? old : undefined, order >= 0 ? now : undefined];
    const [previous, value] = [before?.record.value, after?.record.value];
    const { name } = after ?? first;
    newer.onProgress(undefined, `comparing ${visible(name.resource)}`);
    const isWanted = query.isAll || query.resource !== undefined || !isTransient(name.resource);
    const change =
      isWanted &&
      !(previous && value && equalBytes(previous, value)) &&
      changeOf(name, { previous, value }, query);
    if (change) yield change;
    if (before) old = await next(olds);
    if (after) now = await next(news);
  }
}

/** The file's objects in a scope. Throws `not_found` if a target is missing or nothing matches. */
export async function manifestsIn(file: Registry, scope: Scope): Promise<Manifests> {
  for (const target of scope.targets)
    if ((await recordOf(file, target)) === undefined)
      throw notFound(
        `the file has no ${visible(fullLabelOf(target))}; kvcli kube get --from FILE lists its objects`,
      );
  const wish = { scope, rollsBack: false, asManifests: true };
  const candidates: Candidate[] = [];
  for await (const { name, record } of objectsOf(file, {})) {
    file.onProgress(undefined, `searching ${visible(name.resource)}`);
    const isMeant = scope.has(name, scope.readsValues ? objectIn(record) : undefined);
    const candidate = isMeant && candidateOf(name, { before: record, after: undefined }, wish);
    if (candidate) refuseTooMany(candidates.push(candidate));
  }
  if (candidates.length === 0) throw notFound(`the file has no objects matching ${scope.label}`);
  const puts = roundsOf(candidates.filter(({ reason }) => !reason)).flat();
  async function* values(): Manifests["values"] {
    for (const one of puts) yield [one, (await recordOf(file, one.name))?.value];
  }
  return {
    ...outcomeOf(candidates, wish),
    scope,
    values: values(),
    warnings: await warningsOf(file, puts, wish),
  };
}
