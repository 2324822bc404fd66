import { at, type Fields, fieldsAt, listAt, type Tree, textAt } from "./tree.ts";

export const DEFINITION_KIND = "CustomResourceDefinition";

/** A CRD's version entries, keyed by name. */
export function versionsOf(definition: Fields | undefined): ReadonlyMap<string | undefined, Tree> {
  return new Map(listAt(definition, "spec", "versions").map((version) => [textAt(version, "name"), version]));
}

export function storageVersionOf(definition: Fields): string | undefined {
  return [...versionsOf(definition)].find(([, version]) => at(version, "storage") === true)?.[0];
}

/**
 * Kubernetes stores CRDs as v1beta1, but serves and accepts only v1. Converts such a CRD to v1, and returns other
 * objects unchanged.
 */
export function inServedVersion(object: Fields): Fields {
  if (at(object, "apiVersion") !== "apiextensions.k8s.io/v1beta1") return object;
  const {
    version: _,
    validation: schema,
    subresources,
    additionalPrinterColumns,
    selectableFields,
    ...spec
  } = fieldsAt(object, "spec");
  const shared = defined({ schema, subresources, additionalPrinterColumns, selectableFields });
  const {
    strategy,
    webhookClientConfig: clientConfig,
    conversionReviewVersions,
  } = fieldsAt(spec, "conversion");
  return {
    ...object,
    apiVersion: "apiextensions.k8s.io/v1",
    spec: defined({
      ...spec,
      versions: listAt(spec, "versions").map((version) => withColumns({ ...fieldsAt(version), ...shared })),
      conversion: defined({
        strategy,
        webhook: clientConfig && defined({ clientConfig, conversionReviewVersions }),
      }),
      preserveUnknownFields: at(spec, "preserveUnknownFields") || undefined,
    }),
  };
}

function withColumns(version: Fields): Fields {
  const columns = listAt(version, "additionalPrinterColumns").map((column) => fieldsAt(column));
  const additionalPrinterColumns = columns.map(({ JSONPath: jsonPath, ...column }) =>
    defined({ ...column, jsonPath }),
  );
  return columns.length === 0 ? version : { ...version, additionalPrinterColumns };
}

function defined(fields: Readonly<Record<string, Tree | undefined>>): Fields {
  return Object.fromEntries(
    Object.entries(fields).flatMap(([name, value]) => (value === undefined ? [] : [[name, value]])),
  );
}
