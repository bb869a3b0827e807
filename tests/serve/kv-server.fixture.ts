/** Runs one server of a KV store. Its argument is JSON with the options of the store and the host, and a backup's path. */
import { readFileSync } from "node:fs";
import { runProgram } from "../../runtime/real/index.ts";
import { kvServer } from "../../systems/kv/index.ts";

const { store, places, backup, ...options } = JSON.parse(process.argv[2]);
const restore = backup === undefined ? undefined : readFileSync(backup);
const network = { peers: { [options.name]: places[options.name] }, resolve: (name) => places[name] };
await runProgram(kvServer({ ...store, restore }), { ...options, ...network });
