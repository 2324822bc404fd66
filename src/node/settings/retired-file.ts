// Bootstrap files describe only a cluster's initial members. Once it has grown, reusing them would bootstrap a second
// cluster, so they are retired. The mark is a comment, so that restores and earlier releases can still read the file.

export const RETIRED_MARK = "# RETIRED";
export const RETIRED_LINE = `${RETIRED_MARK}: the cluster has grown, so this file must not bootstrap it again.\n`;

export function isRetired(text: string): boolean {
  return text.split("\n").some((line) => line.startsWith(RETIRED_MARK));
}
