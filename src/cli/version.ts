/** The version that `--version` and `status` report. */
export const VERSION = "0.3.0";
