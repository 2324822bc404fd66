/** Maps commands of redis-cli, etcdctl, consul, the shell and kvd's other programs to their equivalents here. */
const EQUIVALENTS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  kvcli: {
    auth: "kvcli --key-file FILE ...",
    cat: "kvcli get KEY",
    cluster: "kvadm status",
    compact: "kvadm compact",
    config: "kvadm config show",
    cp: "kvcli get FROM -o raw | kvcli put TO -",
    dbsize: "kvcli count",
    decr: "kvcli incr KEY -- -1",
    decrby: "kvcli incr KEY -- -N",
    defrag: "kvadm compact",
    delete: "kvcli del KEY",
    doctor: "kvadm doctor",
    endpoint: "kvadm status",
    exists: "kvcli assert exists KEY",
    expire: "kvcli touch KEY 30s",
    failover: "kvadm failover",
    find: "kvcli ls PREFIX",
    flushall: "kvcli del --all",
    flushdb: "kvcli del --all",
    getrange: "kvcli range START END",
    getset: "kvcli put KEY VALUE --prev",
    hdel: "kvcli del NAME/FIELD",
    hget: "kvcli get NAME/FIELD",
    hgetall: "kvcli range --prefix NAME/",
    hset: "kvcli put NAME/FIELD VALUE",
    incrby: "kvcli incr KEY N",
    info: "kvadm status",
    kv: "kvcli get KEY, put KEY VALUE, del KEY",
    leader: "kvadm leader",
    list: "kvcli ls PREFIX",
    member: "kvadm member",
    monitor: "kvcli watch --prefix ''",
    mset: "kvcli mput KEY=VALUE KEY=VALUE",
    msetnx: "kvcli txn 'if absent(KEY) then put KEY VALUE'",
    persist: "kvcli put KEY VALUE; without --ttl the key never expires",
    pexpire: "kvcli touch KEY 500ms",
    psetex: "kvcli put KEY VALUE --ttl 500ms",
    psubscribe: "kvcli watch --prefix PREFIX",
    pttl: "kvcli ttl KEY",
    publish: "kvcli put KEY VALUE",
    save: "kvadm snapshot save FILE",
    scan: "kvcli ls PREFIX",
    select: "kvcli connect HOST:PORT at the prompt: a cluster has one store",
    setex: "kvcli put KEY VALUE --ttl 30s",
    setnx: "kvcli put KEY VALUE --if-absent",
    snapshot: "kvadm snapshot",
    status: "kvadm status",
    strlen: "kvcli ls -l KEY",
    subscribe: "kvcli watch KEY",
    top: "kvadm top",
    undo: "kvcli restore --prefix PREFIX --at 10m",
    unlink: "kvcli del KEY",
    user: "kvadm key",
    write: "kvcli put KEY VALUE",
  },
  kvadm: {
    alarm: "kvadm doctor",
    bench: "kvcli bench",
    compaction: "kvadm compact",
    defrag: "kvadm compact",
    del: "kvcli del KEY",
    endpoint: "kvadm status",
    get: "kvcli get KEY",
    info: "kvadm status",
    ls: "kvcli ls",
    members: "kvadm status",
    "move-leader": "kvadm failover --to NODE",
    operator: "kvadm member",
    put: "kvcli put KEY VALUE",
    restart: "kvadm dev restart",
    set: "kvcli set KEY VALUE",
    up: "kvadm dev up",
    user: "kvadm key",
  },
  kvd: { run: "kvd start", serve: "kvd start", server: "kvd start" },
};

/** Returns the equivalent of another program's command, if one is known. */
export function meantBy(word: string, program: string): string | undefined {
  const known = EQUIVALENTS[program] ?? {};
  const name = word.toLowerCase();
  return Object.hasOwn(known, name) ? known[name] : undefined;
}

/** Arguments and options that other tools accept for commands they share with kvcli. */
const FOREIGN_SYNTAX: readonly (readonly [line: RegExp, advice: string])[] = [
  [
    /^kvcli (?:set|put) \S+ \S.* (?:[EP]X \d+|NX|KEEPTTL)$/i,
    "write EX, NX and KEEPTTL as --ttl 10s, --if-absent and --keep-ttl",
  ],
  [/^kvcli (?:get|range) .*--keys-only/i, "to list keys without values: kvcli ls PREFIX"],
  [
    /^kvcli (?:get|del|watch) (?!-)\S* --prefix(?: -|$)/i,
    "--prefix needs a value: write --prefix PREFIX, not PREFIX --prefix",
  ],
  [/^kvcli get .*--print-value-only/i, "to print only the value, use -o value"],
  [/^kvcli (?:get|put|del) .*(?<= )(?:-w|--write-out)\b/i, "choose the output format with -o, as in -o json"],
  [/^kvcli import (?!-)/i, "import reads standard input, or a file: kvcli import -f FILE"],
  [/^kvcli lease timetolive\b/i, "to see a lease's remaining time: kvcli lease show ID"],
];

/** A hint for an invalid command line that uses another tool's syntax. */
export function adviceFor(line: string): string | undefined {
  return FOREIGN_SYNTAX.find(([pattern]) => pattern.test(line))?.[1];
}
