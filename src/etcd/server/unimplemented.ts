import { EtcdError } from "../protocol/errors.ts";

/** etcd's methods for what kvd does in its own way, by their gRPC and JSON paths, and the command to use. */
const COMMANDS: readonly (readonly [RegExp, string])[] = [
  [/Cluster\/Member|\/cluster\/member\//, "kvadm member"],
];

export function unimplemented(path: string): EtcdError {
  const command = COMMANDS.find(([pattern]) => pattern.test(path))?.[1];
  const text =
    command === undefined ? `there is no method ${path.slice(0, 100)}` : `this is done with ${command}`;
  return new EtcdError("Unimplemented", `kvd: ${text}`);
}
