import t from "tap";
import { machineLimitOf } from "../../../src/core/base/machine-limit.ts";

const failure = (message: string, code?: string | number) => Object.assign(new Error(message), { code });

t.test("each resource limit is recognized, however it is reported", async (t) => {
  for (const [error, advice] of [
    [failure("EMFILE: too many open files, open '/d/journal'", "EMFILE"), /ulimit -n/],
    [failure("Too many open files: Attempting to setup locks", 24), /ulimit -n/],
    [failure("Too many open files in system", 23), /fs\.file-max/],
    [failure("Cannot allocate memory", 12), /cannot allocate more memory/],
    [new RangeError("Array buffer allocation failed"), /cannot allocate more memory/],
    [failure("Worker initialization failure: EMFILE", "ERR_WORKER_INIT_FAILED"), /ulimit -n/],
    [failure("Worker initialization failure: EAGAIN", "ERR_WORKER_INIT_FAILED"), /TasksMax/],
    [failure("spawn /usr/bin/node EAGAIN", "EAGAIN"), /TasksMax/],
    [new Error("it cannot be read", { cause: failure("MDB_MAP_FULL: limit reached") }), /LimitAS/],
  ] as const)
    t.match(machineLimitOf(error), advice, error.message);
});

t.test("corruption is not mistaken for a resource limit, whatever the key or path is called", async (t) => {
  for (const error of [
    failure("MDB_CORRUPTED: Located page was wrong type", -30796),
    failure("EIO: i/o error, read", "EIO"),
    new Error("/srv/out-of-memory/log has no meta on page 0"),
    new Error("the key 'EMFILE' is out of order"),
    undefined,
  ])
    t.equal(machineLimitOf(error), undefined);
});
