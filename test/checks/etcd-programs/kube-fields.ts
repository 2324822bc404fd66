// kvd's table of fixed fields against a real API server. The server's own schema supplies the fields. For each pair of
// states that the server can create, it is asked for an update from one to the other, and kvd for a rollback.
import assert from "node:assert/strict";
import { fieldChanges } from "../../../src/tools/kube/objects/field-changes.ts";
import { BUILT_IN_KINDS } from "../../../src/tools/kube/objects/names.ts";
import {
  at,
  type Fields,
  fieldsAt,
  isFields,
  listAt,
  type Tree,
  textAt,
  without,
} from "../../../src/tools/kube/objects/tree.ts";
import { described } from "../../../src/tools/kube/past/candidate.ts";
import { ApiServer } from "./api-server.ts";
import { samplesOf } from "./kube-samples.ts";
import { API_SERVER_FLAGS, KvdCluster } from "./kvd-cluster.ts";
import { eventually, type Site } from "./site.ts";

/** A restore never rolls these back, or they have no field that a user sets. */
const EXEMPT = [
  "Event",
  "IPAddress",
  "Lease",
  "Namespace",
  "PersistentVolume",
  "PersistentVolumeClaim",
  "Pod",
];
/** The names that must fit the content. */
const NAMES: Readonly<Record<string, string>> = {
  APIService: "v1.example.org",
  CustomResourceDefinition: "samples.example.com",
  // The API server deletes the Endpoints of a Service's name together with that Service.
  Endpoints: "without-service",
};
/** This reaches the fields of a Pod's spec in a template. */
const DEPTH_MAX = 4;
/** The kinds to check, if not all. */
const ONLY = process.env["KUBE_KINDS"]?.split(",");

interface Resource {
  readonly kind: string;
  readonly apiVersion: string;
  /** The path of its collection. */
  readonly path: string;
  /** The schemas of its group, by name. */
  readonly schemas: Fields;
}

export async function checkKubeFields(site: Site): Promise<void> {
  await KvdCluster.start(site);
  const api = await ApiServer.start(
    site,
    6443,
    `${API_SERVER_FLAGS} --service-cluster-ip-range=10.96.0.0/24,fd00::/112`,
  );
  const request = await site.run(
    "apps",
    "openssl req -new -newkey ed25519 -nodes -keyout request.key -subj /CN=a",
  );
  const samples = samplesOf(Buffer.from(request).toString("base64"));
  const faults: string[] = [];
  const resources: Resource[] = [];
  for await (const resource of resourcesOf(api))
    if (!EXEMPT.includes(resource.kind) && ONLY?.includes(resource.kind) !== false) resources.push(resource);
  // Each trial mostly waits for the server, so all run at once.
  const tryKind = async (resource: Resource): Promise<void> => {
    const { kind } = resource;
    const trial = new KindTrial(api, resource);
    await trial
      .run(samples[kind] ?? [])
      .catch((error: Error) => trial.faults.add(`${kind}: ${error.message}`));
    site.say(
      `${kind}: ${trial.updates} updates, ${trial.refusals} refused, ${trial.faults.size} judged wrongly`,
    );
    for (const fault of trial.faults) site.say(fault);
    if (trial.faults.size > 0) faults.push(kind);
  };
  await Promise.all(resources.map(tryKind));
  assert.ok(faults.length === 0, `kvd and the API server disagree about ${faults.join(", ")}`);
}

/** Each kind that takes updates, in its preferred version. */
async function* resourcesOf(api: ApiServer): AsyncGenerator<Resource> {
  const get = async (path: string): Promise<Fields> => JSON.parse(JSON.stringify(await api.ask("GET", path)));
  const groups = listAt(await get("/apis"), "groups").map(
    (group) => textAt(group, "preferredVersion", "groupVersion") ?? "",
  );
  for (const apiVersion of ["v1", ...groups]) {
    const base = apiVersion === "v1" ? "/api/v1" : `/apis/${apiVersion}`;
    const schemas = fieldsAt(await get(`/openapi/v3${base}`), "components", "schemas");
    for (const resource of listAt(await get(base), "resources")) {
      const [name = "", kind = ""] = [textAt(resource, "name"), textAt(resource, "kind")];
      const path = `${base}${at(resource, "namespaced") ? "/namespaces/default" : ""}/${name}`;
      if (!name.includes("/") && listAt(resource, "verbs").includes("update"))
        yield { kind, apiVersion, path, schemas };
    }
  }
}

class KindTrial {
  readonly #api: ApiServer;
  readonly #resource: Resource;
  readonly #name: string;
  readonly faults = new Set<string>();
  updates = 0;
  refusals = 0;

  constructor(api: ApiServer, resource: Resource) {
    this.#api = api;
    this.#resource = resource;
    this.#name = NAMES[resource.kind] ?? "sample";
  }

  /** Tries each sample against the others, and against each change of one of its fields, in both directions. */
  async run(samples: readonly Fields[]): Promise<void> {
    const { kind, schemas } = this.#resource;
    const schema = Object.values(schemas).find((one) =>
      listAt(one, "x-kubernetes-group-version-kind").some((name) => at(name, "kind") === kind),
    );
    const states: Fields[] = [];
    for (const sample of samples) {
      const state = await this.#updateFrom(sample, []);
      states.push(typeof state === "string" ? assert.fail(`a sample is invalid: ${state}`) : state);
    }
    for (const state of states) {
      const variants: Fields[] = [];
      for (const variant of variantsOf(schemas, schema, state, 0)) {
        const made = await this.#updateFrom(fieldsAt(variant), [state]);
        if (typeof made !== "string") variants.push(made);
      }
      await this.#updateFrom(state, [...states, ...variants]);
    }
    assert.ok(this.updates > 0, "no update was tried; it needs a sample");
  }

  /** Creates an object, tries an update to each other state, and deletes it. Returns its state, or the server's refusal. */
  async #updateFrom(fields: Fields, others: readonly Fields[]): Promise<Fields | string> {
    const { kind, apiVersion, path } = this.#resource;
    const own = `${path}/${this.#name}`;
    const made = await this.#api.attempt("POST", path, {
      ...fields,
      kind,
      apiVersion,
      metadata: { name: this.#name },
    });
    assert.notEqual(made.status, 0, made.body);
    if (made.status !== 201) return made.body;
    // Some fields of a definition are fixed only once it is established.
    const isSettled = ({ body }: typeof made) =>
      kind !== "CustomResourceDefinition" || /"Established",\s*"status":\s*"True"/.test(body);
    const settled = isSettled(made)
      ? made
      : await eventually("the definition is established", async () => {
          const answer = await this.#api.attempt("GET", own);
          return isSettled(answer) && answer;
        });
    const current: Fields = JSON.parse(settled.body);
    for (const other of others) await this.#compare(own, current, other);
    // No controller runs that would remove a finalizer.
    if (at(current, "metadata", "finalizers"))
      await this.#api.ask("PATCH", own, { metadata: { finalizers: null } });
    await this.#api.ask("DELETE", `${own}?propagationPolicy=Background`);
    await eventually(`${own} is gone`, async () => (await this.#api.attempt("GET", own)).status === 404);
    return contentOf(current);
  }

  async #compare(path: string, current: Fields, state: Fields): Promise<void> {
    const { kind, apiVersion } = this.#resource;
    const metadata = without(fieldsAt(current, "metadata"), ["managedFields"]);
    const wanted = { ...state, kind, apiVersion, metadata };
    const resource =
      [...BUILT_IN_KINDS.values()].find(({ words }) => words[0] === kind.toLowerCase())?.resource ?? "";
    const [before, after] = [wanted, current].map((object) => ({
      value: Buffer.from(JSON.stringify(object)),
    }));
    const name = { resource, namespace: undefined, name: this.#name };
    const { paths, fixedPath } = described(name, { before, after }, { rollsBack: true });
    if (paths.length === 0) return;
    const { status, body } = await this.#api.attempt("PUT", `${path}?dryRun=All`, wanted);
    // A controller of the API server has written the status meanwhile.
    if (status === 409)
      return this.#compare(path, JSON.parse((await this.#api.attempt("GET", path)).body), state);
    assert.ok(status === 200 || status === 422, `${path}: status ${status}: ${body}`);
    // A restore has a doubt of its own for a version that is dropped; kube-harm.ts checks that.
    if (status === 422 && body.includes("status.storedVersions")) return;
    // The server keeps some fields without a word.
    const kept = status === 200 ? fieldChanges(contentOf(JSON.parse(body)), state) : [];
    const isRefused = status === 422 || kept.length > 0;
    this.updates++;
    this.refusals += Number(isRefused);
    if (isRefused === (fixedPath !== undefined)) return;
    const answer =
      status === 422
        ? JSON.parse(body).message.slice(0, 300)
        : kept.map(({ path }) => `it keeps ${path.join(".")}`);
    this.faults.add(
      `${kind} ${paths.map((one) => one.join("."))}: ${isRefused ? answer : "the server allows it"}`,
    );
  }
}

function contentOf({
  kind: _kind,
  apiVersion: _version,
  metadata: _metadata,
  status: _status,
  ...content
}: Fields): Fields {
  return content;
}

/** The values that differ from this one in one simple field, be it changed, added or removed. Many of them are invalid. */
function* variantsOf(
  schemas: Fields,
  named: Tree | undefined,
  value: Tree | undefined,
  depth: number,
): Generator<Tree> {
  const reference = textAt(listAt(named, "allOf")[0] ?? named, "$ref")
    ?.split("/")
    .at(-1);
  const schema = reference === undefined ? named : at(schemas, reference);
  const type = at(schema, "type");
  const choices = listAt(schema, "enum");
  if (choices.length > 0) yield* choices.filter((choice) => choice !== value);
  else if (type === "boolean") yield value !== true;
  else if (type === "integer") yield Number(value ?? 999) + 1;
  else if (type === "string") yield `${value ?? ""}a`;
  else if (type === "array") {
    const [first, ...rest] = listAt(value);
    for (const item of variantsOf(schemas, at(schema, "items"), first, depth)) yield [item, ...rest];
  } else if (at(schema, "additionalProperties") !== undefined) yield { ...fieldsAt(value), more: "MTIz" };
  else if (depth < DEPTH_MAX && (isFields(value) || depth === 1)) {
    const properties = fieldsAt(schema, "properties");
    for (const [name, inner] of Object.entries(depth === 0 ? contentOf(properties) : properties)) {
      if (at(value, name) !== undefined) yield without(fieldsAt(value), [name]);
      for (const variant of variantsOf(schemas, inner, at(value, name), depth + 1))
        yield { ...fieldsAt(value), [name]: variant };
    }
  }
}
