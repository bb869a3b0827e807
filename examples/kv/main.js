/** Runs a server with `node main.js serve NAME [--new]`, or a client with `node main.js add AMOUNT` or `read`. */
import { openHost, runProgram } from "seedbed/host";
import { createKvClient } from "seedbed/kv";
import { add, read, server, store } from "./store.js";

const [command, argument] = process.argv.slice(2);
// The servers share one address, so each adds its own offset to the store's ports.
const peers = Object.fromEntries(store.members.map((name, i) => [name, { address: "127.0.0.1", portOffset: 2 * i }]));

if (command === "serve") {
  await runProgram(server, {
    name: argument,
    directory: `data/${argument}`,
    peers,
    ports: { tcp: [store.raftPort, store.clientPort] },
    isClusterFirst: process.argv.includes("--new"),
  });
} else if (command === "read" || (command === "add" && /^\d{1,9}$/.test(argument))) {
  const { host, close } = await openHost({ name: "c1", directory: "data/c1", peers, isClusterFirst: true });
  const client = createKvClient(host, store);
  const outcome = await (command === "read" ? read(client) : add(client, Number(argument)));
  console.log(JSON.stringify(outcome));
  process.exitCode = outcome.type === "ok" ? 0 : 1;
  await close();
} else {
  console.error("Usage: node main.js serve NAME [--new] | add AMOUNT | read");
  process.exitCode = 2;
}
