/** The version that `--version` and `status` report. */
export const VERSION = "0.14.0";

/** Threads load their code at startup, by which time a package upgrade may have replaced it. */
export function expectOwnVersion(workerData: { readonly version?: string } | undefined): void {
  if (workerData?.version !== VERSION)
    throw new Error(`kvd ${VERSION} was installed while another version was running: restart the node`);
}
