// A single object that the API server cannot load breaks every list of its kind, and keeps a restarted server from
// becoming ready. kvd does not know the server's configuration, so it uses the currently stored objects as witnesses: the
// server reads them, so it supports their encryption keys and versions. An old value without a witness is risky. A value
// records only its key's name, which may survive a rotation, so a key's witness must be unchanged since then.
import type { Difference } from "../../../client/replies.ts";
import { equalBytes } from "../../../core/base/bytes.ts";
import { storageVersionOf, versionsOf } from "../objects/definition.ts";
import { hasTransitionRule } from "../objects/fixed-fields.ts";
import { helmRecordOf } from "../objects/helm.ts";
import {
  DEFINITIONS,
  definitionOf,
  isPlainData,
  NAMESPACES,
  type ObjectName,
  pathOf,
  SERVICES,
  VOLUMES,
} from "../objects/names.ts";
import { pathText, visible } from "../objects/object-text.ts";
import { encryptionKeyOf, objectIn, shorterKeyOf, uidOf } from "../objects/stored-object.ts";
import { at, type Fields, textAt, textsAt } from "../objects/tree.ts";
import type { Candidate, Risk } from "./candidate.ts";
import { objectsOf, type Registry, recordOf } from "./registry.ts";

type Remedy = NonNullable<Risk["remedy"]>;

const byManifest: Remedy = ({ manifests }) => `apply the output of ${manifests} instead`;

/** A manifest has the stored version, and the API server accepts only the versions that it serves. */
const byConversion: Remedy = ({ manifests }) =>
  `convert the output of ${manifests} to the version in kubectl api-resources, and apply that`;

/** Finds the risks of restoring the objects of one plan. */
export class Risks {
  /** The old state of each changed CRD. */
  readonly #oldDefinitions = new Map<string, Fields | undefined>();
  /** Paths of encrypted objects written since the restore point. */
  readonly #rewritten = new Set<string>();
  /** The first and last revisions of the differing old values, by resource and key. */
  readonly #keySpans = new Map<string, readonly [number, number]>();
  /** The lowest revision installed since the restore point, by namespace and Helm release. */
  readonly #installed = new Map<string, number>();
  #answers = new Map<string, Promise<unknown>>();

  /** Takes all differences from the old state, including those in other namespaces. */
  note(name: ObjectName, { before, after }: Difference): void {
    if (name.resource === DEFINITIONS) this.#oldDefinitions.set(name.name, objectIn(before));
    if (after && encryptionKeyOf(after.value) !== undefined) this.#rewritten.add(pathOf(name));
    const key = before && encryptionKeyOf(before.value);
    if (before && key !== undefined) {
      const revisions = [before.modRevision, ...(this.#keySpans.get(`${name.resource} ${key}`) ?? [])];
      this.#keySpans.set(`${name.resource} ${key}`, [Math.min(...revisions), Math.max(...revisions)]);
    }
    const record = helmRecordOf(name);
    if (record !== undefined && isNewObject({ before, after })) {
      const release = `${name.namespace} ${record.release}`;
      this.#installed.set(
        release,
        Math.min(record.revision, this.#installed.get(release) ?? record.revision),
      );
    }
  }

  /** Marks each risky object with the reason. It rereads the witnesses each time. */
  async raise(registry: Registry, candidates: readonly Candidate[]): Promise<void> {
    this.#answers = new Map();
    const wanted = candidates.filter(({ reason, fate }) => reason === undefined && fate !== "created");
    const plan = new Map(wanted.map((one) => [pathOf(one.name), one]));
    const isDefinition = ({ name }: Candidate): number => Number(name.resource === DEFINITIONS);
    // The outcome for a CRD determines the outcome for its objects.
    for (const one of wanted.toSorted((left, right) => isDefinition(right) - isDefinition(left))) {
      const risk = await this.#riskOf({ registry, plan }, one);
      if (risk !== undefined) one.reason = { ...risk, text: visible(risk.text) };
    }
  }

  async #riskOf(review: Review, one: Candidate): Promise<Risk | undefined> {
    const { name, old } = one;
    if (old.apiVersion === undefined && old.encryptionKey === undefined)
      return {
        code: "unknown_encoding",
        text: "its value is damaged, or uses an unknown encoding",
        remedy: ({ pointInTime }) => `try another point in time with ${pointInTime}`,
      };
    const definition = definitionOf(name.resource);
    const ofVersion = (): Promise<Risk | undefined> => {
      if (definition !== undefined) return this.#ofCustomResource(review, one, definition);
      return name.resource === DEFINITIONS ? this.#ofDefinition(review, one) : this.#ofBuiltIn(review, one);
    };
    const key = this.#keyOf(one);
    return (
      (await this.#once(`${name.resource} key ${key}`, () => this.#ofKey(review, name, key))) ??
      (await ofVersion()) ??
      this.#ofRelease(name) ??
      ofSealedVolume(one) ??
      ofUpdate(one)
    );
  }

  /** The end of a name is ciphertext if no other value has it, and the shorter name was written both before and after. */
  #keyOf({ name, old: { encryptionKey: key }, oldRevision }: Candidate): string | undefined {
    const shorter = key && shorterKeyOf(key);
    if (shorter === undefined) return key;
    const [own = [], [first = 0, last = 0] = []] = [key, shorter].map((one) =>
      this.#keySpans.get(`${name.resource} ${one}`),
    );
    return own[0] === own[1] && first < oldRevision && oldRevision < last ? shorter : key;
  }

  /** Helm treats the record with the highest revision as current. */
  #ofRelease(name: ObjectName): Risk | undefined {
    const record = helmRecordOf(name);
    const lowest = this.#installed.get(`${name.namespace} ${record?.release}`);
    if (record === undefined || lowest === undefined || lowest >= record.revision) return undefined;
    return {
      code: "reinstalled",
      text: "the release has since been reinstalled, and this record would hide that",
      remedy: ({ pointInTime }) => `uninstall it, and restore it with ${pointInTime}`,
    };
  }

  async #ofKey({ registry }: Review, name: ObjectName, key: string | undefined): Promise<Risk | undefined> {
    const keys = new Set<string | undefined>();
    // If this kind has no objects, another kind is the witness. A site that encrypts ConfigMaps also encrypts Secrets,
    // and a site that encrypts namespaces encrypts every kind.
    for (const resource of [name.resource, name.resource === "secrets" ? "configmaps" : NAMESPACES]) {
      for await (const witness of objectsOf(registry, { resource })) {
        const own = encryptionKeyOf(witness.record.value);
        if (own === key && !this.#rewritten.has(pathOf(witness.name))) return undefined;
        keys.add(own);
      }
      if (keys.size > 0) break;
    }
    const risk = (text: string, remedy: Remedy): Risk => ({ code: "unknown_key", text, remedy });
    if (key === undefined)
      return keys.size === 0
        ? undefined
        : risk(
            "it is not encrypted, but all others are now",
            (words) =>
              `${byManifest(words)}, or add the identity provider to the API server and ${words.force}`,
          );
    const why = keys.has(key)
      ? "and that name may now refer to a different key, because all its objects are newer"
      : "which no object of its kind uses now";
    return risk(
      `it is encrypted with ${key}, ${why}`,
      ({ force }) => `make sure that the API server's encryption configuration has that key, and ${force}`,
    );
  }

  /** Kubernetes removes only alpha and beta versions. */
  async #ofBuiltIn(
    { registry }: Review,
    { name: { resource }, old, current }: Candidate,
  ): Promise<Risk | undefined> {
    const { apiVersion = "" } = old;
    const isInUse = async (): Promise<boolean> => {
      for await (const { record } of objectsOf(registry, { resource }))
        if (textAt(objectIn(record), "apiVersion") === apiVersion) return true;
      return false;
    };
    const isConverted = old.apiVersion !== undefined && (current?.apiVersion ?? apiVersion) !== apiVersion;
    if (
      !isConverted &&
      (!/alpha|beta/.test(apiVersion) || (await this.#once(`${resource} ${apiVersion}`, isInUse)))
    )
      return undefined;
    return versionRisk(
      `it is stored as ${apiVersion}, which the API server may no longer read`,
      byConversion,
    );
  }

  async #ofCustomResource(review: Review, one: Candidate, name: string): Promise<Risk | undefined> {
    const planned = review.plan.get(`${DEFINITIONS}/${name}`);
    const then = this.#oldDefinitions.get(name);
    const now = await this.#definition(review, name);
    const isPutBack = planned !== undefined && planned.reason === undefined;
    const definition = isPutBack ? then : now.object;
    const { apiVersion, kind } = one.old;
    const versions = versionsOf(definition);
    if (definition === undefined)
      return now.exists && !isPutBack && this.#oldDefinitions.has(name)
        ? versionRisk(
            "its definition is encrypted, and has changed since",
            ({ force }) => `make sure that it still has all its previous versions, and ${force}`,
          )
        : undefined;
    if (versions.size === 0) return undefined;
    const stored = textsAt(now.object ?? definition, "status", "storedVersions");
    const version = apiVersion?.split("/").at(-1);
    // An encrypted object uses one of the stored versions as of the restore point.
    const possible = version ? [version] : textsAt(then, "status", "storedVersions");
    const dropped = possible.find((one) => !versions.has(one));
    if (dropped !== undefined)
      return versionRisk(
        `it ${version ? "is" : "may be"} stored in version ${dropped}, which its definition no longer has`,
        (words) => `add that version again${version ? `, or ${byConversion(words)}` : ""}`,
      );
    const isNamespaced = at(definition, "spec", "scope") === "Namespaced";
    const wantedKind = textAt(definition, "spec", "names", "kind") ?? kind;
    if ((kind ?? wantedKind) !== wantedKind || isNamespaced !== (one.name.namespace !== undefined))
      return versionRisk(
        "its definition now has a different kind or scope",
        ({ manifests }) => `adapt and apply the output of ${manifests}`,
      );
    const storage = storageVersionOf(definition);
    // A version that is not listed as stored may be dropped at any time.
    const unlisted = possible.find((one) => one !== storage && stored.length > 0 && !stored.includes(one));
    const differs = version !== undefined && (one.current?.apiVersion ?? apiVersion) !== apiVersion;
    if (unlisted !== undefined || differs) {
      if (apiVersion === undefined || at(definition, "spec", "conversion", "strategy") === "Webhook")
        return ofConversion(one, unlisted ?? version, definition);
      one.newApiVersion = apiVersion.replace(/[^/]*$/, storage ?? "$&");
    }
    const schema = at(versions.get(version), "schema", "openAPIV3Schema");
    const guarded = one.paths.find((path) => hasTransitionRule(schema, path));
    return (
      guarded && {
        code: "fixed_field",
        text: `its definition has a transition rule for ${pathText(guarded)}`,
        remedy: (words) =>
          `${byManifest(words)}; if the rule forbids that, delete the object, then restore it`,
      }
    );
  }

  async #ofDefinition(review: Review, { name: { name } }: Candidate): Promise<Risk | undefined> {
    const { registry, plan } = review;
    const then = this.#oldDefinitions.get(name);
    const versions = versionsOf(then);
    if (versions.size === 0) return undefined;
    const inUse = new Set(textsAt((await this.#definition(review, name)).object, "status", "storedVersions"));
    for await (const { record } of objectsOf(registry, { resource: name.replace(/^([^.]*)\.(.*)/, "$2/$1") }))
      for (const version of textAt(objectIn(record), "apiVersion")?.split("/").slice(-1) ?? [])
        inUse.add(version);
    const lacking = [...inUse].find((version) => !versions.has(version));
    if (lacking !== undefined)
      return versionRisk(
        `objects may be stored in version ${lacking}, which it did not define at that time`,
        ({ manifests }) => `add that version to the output of ${manifests}, and apply that`,
      );
    const service = at(then, "spec", "conversion", "webhook", "clientConfig", "service");
    if (service === undefined || versions.size === 1) return undefined;
    const webhook = {
      resource: SERVICES,
      namespace: textAt(service, "namespace"),
      name: textAt(service, "name") ?? "",
    };
    if (plan.has(pathOf(webhook)) || (await recordOf(registry, webhook))) return undefined;
    return versionRisk(
      `its conversion webhook no longer exists; restore service/${webhook.name} -n ${webhook.namespace} and the workload behind it first`,
    );
  }

  #definition({ registry }: Review, name: string) {
    return this.#once(`definition ${name}`, async () => {
      const record = await recordOf(registry, { resource: DEFINITIONS, namespace: undefined, name });
      return { exists: record !== undefined, object: objectIn(record) };
    });
  }

  #once<Answer>(question: string, ask: () => Promise<Answer>): Promise<Answer> {
    const answer = (this.#answers.get(question) as Promise<Answer> | undefined) ?? ask();
    this.#answers.set(question, answer);
    return answer;
  }
}

interface Review {
  readonly registry: Registry;
  /** The objects to restore, by path. */
  readonly plan: ReadonlyMap<string, Candidate>;
}

/** Whether the key holds an object created since the restore point. */
function isNewObject({ before, after }: Pick<Difference, "before" | "after">): boolean {
  if (before === undefined || after === undefined) return after !== undefined;
  const [was, is] = [uidOf(objectIn(before)), uidOf(objectIn(after))];
  if (was !== undefined && is !== undefined) return was !== is;
  return before.createRevision !== after.createRevision && !equalBytes(before.value, after.value);
}

function versionRisk(text: string, remedy?: Remedy): Risk {
  return { code: "unknown_version", text, ...(remedy && { remedy }) };
}

/** An encrypted object has no manifest, and the API server refuses a manifest in a version that it does not serve. */
function ofConversion({ old }: Candidate, version: string | undefined, definition: Fields): Risk {
  const text = `only the API server can convert it from version ${version}`;
  if (old.apiVersion === undefined)
    return versionRisk(`${text}; add that version to status.storedVersions of its definition first`);
  if (at(versionsOf(definition).get(version), "served") === true) return versionRisk(text, byManifest);
  return versionRisk(
    text,
    (words) => `set served: true for that version in its definition, and ${byManifest(words)}`,
  );
}

function ofSealedVolume({ name, old }: Candidate): Risk | undefined {
  if (name.resource !== VOLUMES || old.encryptionKey === undefined) return undefined;
  return {
    code: "would_erase",
    text: "it is encrypted, so kvd cannot determine whether Kubernetes would erase its files",
    remedy: ({ pointInTime, force }) =>
      `restore its claim with ${pointInTime} and a time before the claim's deletion; if the claim stays, restore the volume from that time, and ${force}`,
  };
}

/** Whether kvd can make the write look like an update by the API server. */
function ofUpdate({ name, old, current, fixedPath }: Candidate): Risk | undefined {
  if (current === undefined) return undefined;
  if (fixedPath !== undefined)
    return {
      code: "fixed_field",
      text: `${pathText(fixedPath)} cannot change; delete the object, then restore it`,
    };
  if (old.isOpaque)
    return {
      code: "unknown_encoding",
      text: "kvd cannot locate the status field for this kind; delete the object, then restore it",
    };
  if (isPlainData(name.resource) || (old.apiVersion && current.apiVersion)) return undefined;
  return {
    code: "encrypted",
    text: "it is encrypted, so kvd cannot increment its generation or keep its status",
    remedy: ({ force }) => {
      // Deleting a namespace or CRD would cascade to its contents, and possibly their volumes.
      if (name.resource === NAMESPACES) return force;
      if (name.resource === DEFINITIONS)
        return `make sure that no version has been added since, and ${force}`;
      return `delete the object and then restore it, or ${force}`;
    },
  };
}
