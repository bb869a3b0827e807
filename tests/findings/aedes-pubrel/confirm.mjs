// The finding on real sockets, with nothing of Seedbed loaded. With --fixed the broker has the workaround.
//
// Cause: `outgoingUpdate` (`asyncPersistence.js:237`) finds a packet by `brokerId` and `brokerCounter`. A PUBREL has
// neither, so the second matches the first and overwrites its `messageId`.
// Workaround: give each PUBREL an identity.
// Upstream: no report found. moscajs/aedes#994 is a loss with a different cause.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createRequire } from "node:module";
import { fileURLToPath } from "node:url";

const program = new URL("../../../scenarios/guests/programs/mqtt-broker.mjs", import.meta.url);
const { PORT = "18830" } = process.env;
const env = { PORT, HAS_PUBREL_BUG: String(!process.argv.includes("--fixed")) };
const broker = spawn(process.execPath, [fileURLToPath(program)], { env, stdio: ["ignore", "pipe", "inherit"] });
process.on("exit", () => broker.kill());
await once(broker.stdout, "data");

const mqtt = createRequire(program)("mqtt");
const connect = (clientId) => mqtt.connectAsync(`mqtt://127.0.0.1:${PORT}`, { clientId, clean: false });
const [publisher, subscriber] = [await connect("publisher"), await connect("subscriber")];
await subscriber.subscribeAsync("values", { qos: 2 });
const received = [];
subscriber.on("message", (_topic, payload) => received.push(String(payload)));

// The subscriber's PUBRECs for two messages reach the broker in one read.
let pubrecs = 0;
subscriber.on("packetsend", ({ cmd }) => cmd === "pubrec" && pubrecs++);
subscriber.stream.cork();
for (const text of ["first", "second"]) await publisher.publishAsync("values", text, { qos: 2 });
while (pubrecs < 2) await once(subscriber, "packetsend");
subscriber.stream.uncork();

// A round trip for each step of a handshake that may still be under way.
for (let i = 0; i < 4; i++) await subscriber.publishAsync("other", "", { qos: 1 });
console.log(`received: ${received.join(" ")}`);
process.exit();
