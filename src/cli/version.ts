/** The version that `--version` and `status` report. */
export const VERSION = "0.2.0";
