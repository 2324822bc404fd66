import { isEmptyMap, nameOf, pathOf } from "../../../client/live/tree-keys.ts";
import type { Item } from "../../../client/watches/states.ts";
import { utf8Text } from "../../../core/base/text/utf8.ts";
import { printable, showKey } from "../../../system/text/key-text.ts";

/** Linux refuses to start a program with a longer variable. Its usual limit for all of them and the arguments is 2 MiB. */
const VARIABLE_BYTES_MAX = 128 * 1024 - 1;
const BYTES_MAX = 1536 * 1024;
/** A variable also takes a pointer, `=` and a final NUL. */
const OVERHEAD_BYTES = 10;

/** These choose the code that a process loads, the programs that it starts, or whom it trusts. `*` is any text. */
const PROTECTED_NAMES = [
  "PATH HOME SHELL TMPDIR XDG_* KVD_* NOTIFY_SOCKET LISTEN_FDS LISTEN_PID CREDENTIALS_DIRECTORY",
  "IFS BASH_* BASHOPTS SHELLOPTS PS4 PROMPT_COMMAND CDPATH GLOBIGNORE ZDOTDIR FPATH",
  "EDITOR VISUAL *PAGER BROWSER LESSOPEN LESSCLOSE *_ASKPASS TAR_OPTIONS MAKEFLAGS MAKEFILES",
  "LD_* DYLD_* GLIBC_* GCONV_PATH LOCPATH NLSPATH MALLOC_* HOSTALIASES LOCALDOMAIN RES_OPTIONS TZDIR TERMINFO*",
  "NODE_OPTIONS NODE_PATH NODE_DEBUG* NODE_EXTRA_* NODE_TLS_* NODE_REPL_* NODE_COMPILE_* NODE_V8_* NODE_ICU_* NODE_USE_*",
  "NODE_REDIRECT_* NODE_CHANNEL_* NPM_CONFIG_* YARN_* COREPACK_* BUN_* DENO_* PYTHON* PIP_* UV_* GUNICORN_CMD_ARGS",
  "PERL* RUBY* GEM_* BUNDLE_* PHPRC PHP_INI_* LUA_* ERL_* ELIXIR_* GODEBUG GOFLAGS",
  "*JAVA_OPTIONS JAVA_TOOL_OPTIONS JAVA_OPTS JAVA_HOME JVM_OPTS CATALINA_OPTS CLASSPATH LOADER_PATH",
  "DOTNET_STARTUP_HOOKS DOTNET_ROOT* DOTNET_ADDITIONAL_DEPS DOTNET_*PROFILER* DOTNET_DIAGNOSTIC* CORECLR_* COMPLUS_* *_HOSTINGSTARTUPASSEMBLIES",
  "GIT_SSH* GIT_SSL_* GIT_CONFIG* GIT_EXEC_PATH GIT_DIR GIT_EDITOR GIT_EXTERNAL_DIFF GIT_PROXY_COMMAND GIT_TEMPLATE_DIR KUBECONFIG",
  "OPENSSL_* SSL_CERT_FILE SSL_CERT_DIR SSLKEYLOGFILE *_CA_BUNDLE KRB5* HTTP_PROXY HTTPS_PROXY ALL_PROXY NO_PROXY",
];
const PROTECTED = new RegExp(`^(?:${PROTECTED_NAMES.join(" ").replaceAll(" ", "|").replaceAll("*", ".*")})$`);

/** Turns settings into environment variables: `db/host` is `DB_HOST`. Throws if one cannot be passed on, and quotes no value. */
export function variablesOf(
  items: Iterable<Item>,
  prefix: Uint8Array,
  allowed: readonly string[],
): ReadonlyMap<string, string> {
  const variables = new Map<string, string>();
  const settings = new Map<string, string>();
  let bytes = 0;
  for (const { key, value } of items) {
    const name = nameOf(key, prefix);
    if (isEmptyMap(name, value)) continue;
    const variable = pathOf(name).join("_").replaceAll(/\W/gu, "_").toUpperCase();
    const text = utf8Text(value);
    const refusal = (reason: string): Error => new Error(`${printable(name)} ${reason}`);
    const other = settings.get(variable);
    if (other !== undefined) throw refusal(`and ${printable(other)} would both be ${variable}: rename one`);
    if (variable === "") throw new Error(`the key ${showKey(key)} has no name below the prefix: delete it`);
    if (PROTECTED.test(variable) && !allowed.includes(variable))
      throw refusal(
        `would set ${variable}, which controls how programs run: rename it, or add --allow-env ${variable}`,
      );
    if (text === undefined || text.includes("\0")) throw refusal("is not text, so a variable cannot hold it");
    if (variable.length + 1 + value.length > VARIABLE_BYTES_MAX)
      throw refusal(`exceeds ${VARIABLE_BYTES_MAX} bytes, the limit for a variable: use watch --write`);
    bytes += variable.length + value.length + OVERHEAD_BYTES;
    settings.set(variable, name);
    variables.set(variable, text);
  }
  if (bytes > BYTES_MAX) throw new Error(`the variables exceed ${BYTES_MAX} bytes: use watch --write`);
  return variables;
}
