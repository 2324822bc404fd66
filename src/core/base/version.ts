/** The version that `--version` and `status` report. */
export const VERSION = "0.9.0";

/** A thread loads its file when it starts, and by then an upgrade of the package may have replaced that file. */
export function expectOwnVersion(workerData: { readonly version?: string } | undefined): void {
  if (workerData?.version !== VERSION)
    throw new Error(`kvd ${VERSION} was installed while another version was running: restart the node`);
}
