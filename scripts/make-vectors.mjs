import { writeFileSync } from "node:fs";
import { protocolVectors } from "../build/test/core/transport/vectors.js";

// The bytes of handshakes and packets under fixed keys, for those who write another implementation.
writeFileSync("docs/internals/vectors.json", protocolVectors());
