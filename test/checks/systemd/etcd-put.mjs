// Puts a key, with itself as the value, through the JSON form of an etcd listener: etcd-put.mjs URL KEY CA-FILE PEM-FILE
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { request } from "node:https";

const [url, key, caFile, pemFile] = process.argv.slice(2);
const [ca, pem] = [readFileSync(caFile), readFileSync(pemFile)];
const put = request(`${url}/v3/kv/put`, { method: "POST", ca, cert: pem, key: pem, agent: false });
const [response] = await once(put.end(JSON.stringify({ key: btoa(key), value: btoa(key) })), "response");
response.pipe(process.stdout);
process.exitCode = response.statusCode === 200 ? 0 : 1;
