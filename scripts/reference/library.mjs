// TypeDoc does not support TypeScript 7, so this reads the declaration files that the compiler emits.
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { parseAst } from "rolldown/parseAst";
import { fenced, linkTo } from "./markdown.mjs";

const ENTRIES = ["build/src/client/open.d.ts", "build/src/tools/dev/test-server.d.ts"];
/** Only operator tools and the gateway need the types of these. */
const FOR_TOOLS =
  /^(?:Operator|Shards|NodeStatus|AccessChange|StepAnswer|Rights|EtcdPage|Load\w+|ERROR_CODES)$/;
/** Nearly every method takes these, so linking them would hide the other links. */
const UBIQUITOUS = ["Address", "RequestOptions", "ChangeOptions"];
const COMMENT = /\/\*\*.*?\*\//gs;
const modules = new Map();

/** Adds the source text and the docstring to each of a list of sibling nodes. */
function documented(nodes, source, start) {
  return nodes.map((node, index) => {
    const comment =
      source
        .slice(nodes[index - 1]?.end ?? start, node.start)
        .match(COMMENT)
        ?.at(-1) ?? "";
    const doc = comment
      .slice(3, -2)
      .replace(/^ *\* ?/gm, "")
      .trim();
    return { node, doc, text: source.slice(node.start, node.end).replace(/^(export )?(declare )?/, "") };
  });
}

function statementsOf(path) {
  if (!modules.has(path)) {
    const source = readFileSync(path, "utf8");
    const statements = documented(parseAst(source, { lang: "dts" }).body, source, 0).map((statement) => {
      const { declaration, source: from } = statement.node;
      const { type, id, body, declarations } = declaration ?? statement.node;
      return {
        ...statement,
        path,
        type,
        name: (id ?? declarations?.[0].id)?.name,
        from: from?.value.startsWith(".") && join(dirname(path), from.value.replace(/\.[jt]s$/, ".d.ts")),
        members: type === "ClassDeclaration" && documented(body.body, source, body.start).filter(isPublic),
      };
    });
    modules.set(path, statements);
  }
  return modules.get(path);
}

function isPublic({ text, doc }) {
  return !/^(#|private |static |constructor\()/.test(text) && !doc.startsWith("Internal:");
}

/** The declarations that a name refers to in a module. An overloaded function has several. */
function resolve(path, name) {
  return statementsOf(path).flatMap((statement) => {
    if (statement.name === name) return statement;
    const specifier = statement.node.specifiers?.find(({ local }) => local.name === name);
    return specifier && statement.from ? resolve(statement.from, specifier.imported?.name ?? name) : [];
  });
}

function exportsOf(path) {
  return statementsOf(path).flatMap((statement) => {
    const { type, declaration, specifiers } = statement.node;
    if (type === "ExportAllDeclaration") return exportsOf(statement.from);
    if (type !== "ExportNamedDeclaration") return [];
    return declaration ? statement : specifiers.flatMap(({ local }) => resolve(path, local.name));
  });
}

function typesIn(path, text) {
  const names = text.replace(COMMENT, "").match(/\b[A-Z]\w+/g) ?? [];
  return [...new Set(names.flatMap((name) => resolve(path, name)))];
}

/** One section for each name, with its overloads and links to the types that it uses. */
function sections(declarations, level, listed) {
  return declarations.map(({ name, title = name, doc, text, path, members }, index) => {
    const signature = members ? text.slice(0, text.indexOf(" {")) : text;
    const used = typesIn(path, signature).filter(
      (type) => listed.has(type) && ![name, ...UBIQUITOUS].includes(type.name),
    );
    const own = (members || []).map((member) => {
      const { key } = member.node;
      const suffix = key.name ? `.${key.name}` : `[Symbol.${key.property.name}]`;
      return { ...member, path, name: name + suffix, text: member.text.replace(/^ {4}/gm, "") };
    });
    return [
      declarations[index - 1]?.name !== name && `${level} ${title}`,
      fenced("ts", signature),
      doc,
      used.length > 0 && `See ${used.map((type) => linkTo(type.title ?? type.name)).join(", ")}.`,
      sections(own, `${level}#`, listed),
    ];
  });
}

export function libraryPage() {
  const [client, testing] = ENTRIES.map(exportsOf);
  const listed = new Set([...client, ...testing]);
  // The loop also visits what it adds. It stops at the first protocol or connection type.
  for (const declaration of listed) {
    const { name, path, text, members } = declaration;
    const isExported = client.includes(declaration);
    if (!isExported && client.some((other) => other.name === name))
      declaration.title = `${name} in the protocol`;
    if (!isExported && !/\/client\/(?!calls\/)/.test(path)) continue;
    if (FOR_TOOLS.test(name)) continue;
    for (const part of members || [{ text }]) for (const type of typesIn(path, part.text)) listed.add(type);
  }
  const groupOf = (declaration) => {
    if (testing.includes(declaration)) return "Testing";
    if (declaration.members) return "Classes";
    if (declaration.type === "TSDeclareFunction") return "Functions";
    return client.includes(declaration) ? "Exported types" : "Supporting types";
  };
  const sorted = [...listed]
    .filter((one) => client.includes(one) || one.members || !FOR_TOOLS.test(one.name))
    .sort((one, other) => one.name.localeCompare(other.name, "en"));
  return [
    "# Client library API",
    "This page lists the functions, classes and types of `kvd/client` and `kvd/testing`.",
    "For an introduction, see the [client guide](../guides/client.md). Start with [`openClient`](#openclient), which returns a [`Client`](#client). Supporting types appear in signatures, but cannot be imported by name. Most requests take [`RequestOptions`](#requestoptions) or [`ChangeOptions`](#changeoptions). Types that only operator tools need are in the package's type declarations.",
    ["Functions", "Classes", "Exported types", "Supporting types", "Testing"].map((title) => {
      const group = sorted.filter((declaration) => groupOf(declaration) === title);
      const index = [...new Set(group.map(({ name, title }) => linkTo(title ?? name)))].join(", ");
      return [`## ${title}`, index, sections(group, "###", new Set(sorted))];
    }),
  ];
}
