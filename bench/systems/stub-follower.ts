// Runs a kvd that acknowledges every Accept, but neither stores nor applies it. It leaves the machine to the leader.
import { STORAGE_HANG_MS } from "../../src/base/limits.ts";
import { main } from "../../src/cli/kvd.ts";
import { State } from "../../src/node/state/state.ts";
import { WriteAge } from "../../src/paxos/leader/write-age.ts";
import { LmdbStorage } from "../../src/storage/lmdb-storage.ts";

LmdbStorage.prototype.writeLog = (_writes, done) => void setImmediate(done);
State.prototype.add = () => undefined;
// The leader would hand over to a member with a faster disk.
WriteAge.prototype.latelyMs = () => STORAGE_HANG_MS;

await main();
