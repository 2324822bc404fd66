/** The request does not fit the existing cluster: it names an unknown node, or another number of nodes. */
export class MisuseError extends Error {
  override readonly name = "MisuseError";
}
