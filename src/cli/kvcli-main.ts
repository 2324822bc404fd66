import { getCommand, mgetCommand } from "./kvcli/commands/get.ts";
import { mputCommand, putCommand } from "./kvcli/commands/put.ts";
import { countCommand, rangeCommand } from "./kvcli/commands/range.ts";
import { type LazyProgram, runMain } from "./shared/program/main.ts";

export const LAZY_KVCLI: LazyProgram = {
  name: "kvcli",
  commands: {
    get: async () => getCommand,
    mget: async () => mgetCommand,
    put: async () => putCommand,
    set: async () => putCommand,
    mput: async () => mputCommand,
    del: async () => (await import("./kvcli/commands/del.ts")).delCommand,
    rm: async () => (await import("./kvcli/commands/del.ts")).delCommand,
    ls: async () => (await import("./kvcli/commands/ls.ts")).lsCommand,
    range: async () => rangeCommand,
    count: async () => countCommand,
    du: async () => (await import("./kvcli/commands/du.ts")).duCommand,
    watch: async () => (await import("./kvcli/commands/watch.ts")).watchCommand,
    incr: async () => (await import("./kvcli/commands/modify.ts")).incrCommand,
    append: async () => (await import("./kvcli/commands/modify.ts")).appendCommand,
    txn: async () => (await import("./kvcli/commands/txn.ts")).txnCommand,
    history: async () => (await import("./kvcli/commands/history.ts")).historyCommand,
    diff: async () => (await import("./kvcli/commands/diff.ts")).diffCommand,
    restore: async () => (await import("./kvcli/commands/restore.ts")).restoreCommand,
    wait: async () => (await import("./kvcli/commands/wait.ts")).waitCommand,
    assert: async () => (await import("./kvcli/commands/wait.ts")).assertCommand,
    ttl: async () => (await import("./kvcli/commands/ttl.ts")).ttlCommand,
    touch: async () => (await import("./kvcli/commands/ttl.ts")).touchCommand,
    lease: async () => (await import("./kvcli/commands/lease.ts")).leaseCommand,
    lock: async () => (await import("./kvcli/commands/lock.ts")).lockCommand,
    elect: async () => (await import("./kvcli/commands/lock.ts")).electCommand,
    apply: async () => (await import("./kvcli/commands/apply.ts")).applyCommand,
    run: async () => (await import("./kvcli/commands/run.ts")).runCommand,
    export: async () => (await import("./kvcli/commands/export.ts")).exportCommand,
    import: async () => (await import("./kvcli/commands/import.ts")).importCommand,
    ping: async () => (await import("./kvcli/commands/ping.ts")).pingCommand,
  },
  whole: async () => (await import("./kvcli.ts")).KVCLI,
};

/** The entry point of bin/kvcli. */
export function main(): Promise<void> {
  return runMain(LAZY_KVCLI);
}
