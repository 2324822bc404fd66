import { parentPort, workerData } from "node:worker_threads";
import { expectOwnVersion } from "../../core/base/version.ts";
import { findDamage, type OpenTrees } from "../storage/lmdb/lmdb-check.ts";

// Entry point of the worker thread that `findPageDamage` starts for one file.

expectOwnVersion(workerData);
parentPort?.postMessage(findDamage((workerData as { readonly opened: OpenTrees }).opened));
