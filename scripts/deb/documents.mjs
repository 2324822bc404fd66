// The manual as the package has it: the pages of docs/ lie beside the README, and the sources are missing.
import { readdirSync, readFileSync, statSync } from "node:fs";
import { dirname, join, relative } from "node:path";

const RELATIVE_LINK = /\[([^[\]]*)\]\(([\w./-]+)(#[\w-]+)?\)/g;

const packagedName = (path) => (path === "docs/README.md" ? "index.md" : path.replace(/^docs\//, ""));

/** The content of each file, by its name in the package. A link to a file that only a clone has becomes plain text. */
export function packagedDocuments(root) {
  const pages = readdirSync(join(root, "docs"), { recursive: true }).map((name) => `docs/${name}`);
  const paths = ["README.md", "SECURITY.md", "CHANGELOG.md", ...pages];
  const contentOf = (path) => {
    const content = readFileSync(join(root, path));
    if (!path.endsWith(".md")) return content;
    return content.toString().replace(RELATIVE_LINK, (_, label, link, anchor = "") => {
      const target = join(dirname(path), link).replace(/\/$/, "");
      if (!paths.includes(target)) return label;
      return `[${label}](${relative(dirname(packagedName(path)), packagedName(target))}${anchor})`;
    });
  };
  const files = paths.filter((path) => statSync(join(root, path)).isFile());
  return new Map(files.map((path) => [packagedName(path), contentOf(path)]));
}
