import type { StorageDeps } from "../deps.ts";
import type { Environment } from "../disk.ts";
import { IDENTITY_KEY } from "../format/schema.ts";

/**
 * Checks an environment's pages while commits continue. Damage is fatal, so that nothing more is written to the file.
 * The next startup finds the same damage and repairs the file if it can. Returns false if the check could not run.
 */
export async function verifyPages(
  { findPageDamage, fatal }: StorageDeps,
  directory: string,
  environment: Pick<Environment, "pin" | "unpin">,
): Promise<boolean> {
  if (findPageDamage === undefined) return true;
  // This read transaction keeps commits from reusing pages that the check may still read.
  const reader = environment.pin("meta", IDENTITY_KEY);
  const [census] = await Promise.allSettled([findPageDamage(directory)]);
  environment.unpin(reader);
  if (census.status === "rejected") return false;
  if (census.value !== undefined) fatal(`${census.value}: restart the node to repair the file`);
  return true;
}
