import { fullLabelOf, labelOf, pathOf, SERVICES } from "../objects/names.ts";
import { visible } from "../objects/object-text.ts";
import { objectIn } from "../objects/stored-object.ts";
import { textAt } from "../objects/tree.ts";
import { addressesOf, type Candidate, halfwayRecords, NODE_PORT } from "./candidate.ts";
import type { Wish } from "./choice.ts";
import { nameOf, type Registry } from "./registry.ts";

/** What the return of these objects does not bring back, or may disturb. */
export async function warningsOf(
  registry: Registry,
  puts: readonly Candidate[],
  { asManifests, scope }: Wish,
): Promise<readonly string[]> {
  const returning = (folder: string) =>
    puts.filter((one) => one.name.folder === folder && one.fate !== "changed" && one.fate !== "created");
  const running = (folder: string) => returning(folder).filter(({ staysStill }) => !staysStill);
  const about = ([first, ...others]: readonly Candidate[], text: string): readonly string[] =>
    first ? [`${labelOf(first.name)}${others.length > 0 ? ` and ${others.length} more` : ""}: ${text}`] : [];
  const claims = returning("persistentvolumeclaims");
  const terminating = puts.filter(({ fate }) => fate === "terminating");
  const ofManifests = () => [
    ...about(terminating, "kubectl apply cannot stop the deletion; wait until it has ended"),
    ...about(
      claims.filter(({ volume }) => volume !== undefined),
      "the claim gets a new uid and stays Pending; remove spec.claimRef.uid from its volume, or spec.volumeName from the manifest if the volume is gone",
    ),
  ];
  const ofStoredBytes = async () => [
    ...about(
      terminating,
      "the deletion is still under way, and may take more objects; repeat this restore in a minute",
    ),
    ...about(
      puts.filter(({ uid, fate }) => uid === undefined && fate !== "created"),
      "kvd cannot read the value, so it puts the bytes back without a check of owners or of a deletion that had begun",
    ),
    ...about(
      await withLostVolumes(registry, claims),
      "the volume is deleted or bound to another claim, so Kubernetes will mark the claim as Lost; restore the volume first, or delete the claim and make a new one",
    ),
    ...about(
      puts.filter(
        ({ fate, addresses, paths }) =>
          addresses.some((one) => one.startsWith(NODE_PORT)) &&
          (fate !== "changed" ||
            paths.some((path) => /^(node|healthCheckNode)Port$/.test(path.at(-1) ?? ""))),
      ),
      "Kubernetes needs up to three minutes to reserve the node port again, and until then may give it to a new Service",
    ),
  ];
  return [
    ...about(
      [...claims, ...returning("persistentvolumes")],
      "a restore cannot bring back the content of a volume",
    ),
    ...(asManifests ? ofManifests() : await ofStoredBytes()),
    ...about(running("pods"), "the containers start anew, without their memory and local files"),
    ...about(
      running("jobs"),
      asManifests ? "a Job runs again, even if it had finished" : "a Job that had not finished runs again",
    ),
    ...about(
      halfwayRecords(puts),
      "a command of Helm was under way then, so Helm will refuse to upgrade the release; name an earlier time, or run helm rollback",
    ),
    ...(scope.doubt === undefined ? [] : [scope.doubt]),
    ...(await takenAddresses(registry, puts)),
  ].map(visible);
}

async function withLostVolumes(
  { client, root, signal }: Registry,
  claims: readonly Candidate[],
): Promise<readonly Candidate[]> {
  const lost: Candidate[] = [];
  for (const claim of claims.filter(({ volume }) => volume !== undefined)) {
    const { record } = await client.get(`${root}persistentvolumes/${claim.volume}`, { signal });
    const holder = textAt(objectIn(record), "spec", "claimRef", "uid") ?? claim.uid;
    if (record === undefined || holder !== claim.uid) lost.push(claim);
  }
  return lost;
}

async function takenAddresses(registry: Registry, puts: readonly Candidate[]): Promise<readonly string[]> {
  const { client, root, signal } = registry;
  const wanted = new Map(puts.flatMap(({ name, addresses }) => addresses.map((address) => [address, name])));
  if (wanted.size === 0) return [];
  const rewritten = new Set([...wanted.values()].map(pathOf));
  const warnings: string[] = [];
  for await (const { key, record } of client.scan({ prefix: `${root}${SERVICES}/`, signal })) {
    const other = nameOf(registry, key);
    if (other === undefined || rewritten.has(pathOf(other))) continue;
    for (const address of addressesOf(objectIn(record))) {
      const name = wanted.get(address);
      if (name !== undefined)
        warnings.push(
          `${labelOf(name)}: ${fullLabelOf(other)} has taken its ${address}; give one of them another`,
        );
    }
  }
  return warnings;
}
