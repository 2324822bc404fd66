// The objects that the checks store in Kubernetes.
import type { ApiServer } from "./api-server.ts";
import { definitionOf } from "./kube-shop.ts";
import { eventually } from "./site.ts";

export const DEPLOYMENTS = "/apis/apps/v1/namespaces/default/deployments";
export const EVENTS = "/api/v1/namespaces/default/events";
export const WIDGETS = "/apis/example.com/v1/namespaces/default/widgets";

/** Creates a namespace, and returns the path of its ConfigMaps. */
export async function newConfigMaps(api: ApiServer, namespace: string): Promise<string> {
  await api.ask("POST", "/api/v1/namespaces", { metadata: { name: namespace } });
  return `/api/v1/namespaces/${namespace}/configmaps`;
}

/** Creates the deployment `web`. */
export async function createDeployment(api: ApiServer, replicas: number): Promise<void> {
  const labels = { app: "web" };
  const template = { metadata: { labels }, spec: { containers: [{ name: "web", image: "web" }] } };
  const spec = { replicas, selector: { matchLabels: labels }, template };
  await api.ask("POST", DEPLOYMENTS, { metadata: { name: "web" }, spec });
}

/** Creates the event `happened`. Kubernetes stores events with a lease. */
export async function createEvent(api: ApiServer): Promise<void> {
  const involvedObject = { kind: "Pod", namespace: "default", name: "web" };
  await api.ask("POST", EVENTS, { metadata: { name: "happened" }, involvedObject, reason: "Checked" });
}

/** Defines the custom resource Widget, and creates the widget `first`. */
export async function createWidget(api: ApiServer, spec: object): Promise<void> {
  await api.ask("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", definitionOf("Widget"));
  await widgetsServed(api);
  const widget = { apiVersion: "example.com/v1", kind: "Widget", metadata: { name: "first" }, spec };
  await api.ask("POST", WIDGETS, widget);
}

export async function widgetsServed(api: ApiServer): Promise<void> {
  await eventually("widgets are served", async () => (await api.attempt("GET", WIDGETS)).status === 200);
}
