/** Executes a run of the key-value store, and prints the files that the process has loaded. */
import { Session } from "node:inspector";
import "../../campaign/conduct.ts";
import { run } from "../../run/execute.ts";
import { loadListed } from "../../scenarios/index.ts";

const { verdict } = await run(await loadListed("kv"), { seed: "1" });
const [session, files] = [new Session(), [] as string[]];
session.connect();
session.on("Debugger.scriptParsed", ({ params }) => files.push(params.url));
session.post("Debugger.enable", () => console.log(JSON.stringify({ verdict, files })));
