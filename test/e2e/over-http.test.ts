import t from "tap";
import { runOverHttp } from "./over-http.ts";

await runOverHttp(t, "merge");
