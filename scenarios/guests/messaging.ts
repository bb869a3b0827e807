/**
 * Scenarios in which every client sends messages to all clients, through a server that keeps its sessions in memory.
 */
import { guest, guestClient } from "../../servers/index.ts";
import { type Scenario, scenario } from "../../run/scenario.ts";
import { listed } from "./index.ts";
import { ADDING, SETTINGS, WITHOUT_CRASHES } from "./common.ts";
import { delivery } from "./delivery.ts";
import { floorsOf } from "../floors.ts";

const faults = { kinds: WITHOUT_CRASHES, intensityPerMille: 3000 };

export const guestWs: Scenario = scenario({
  ...listed("guest-ws"),
  floors: floorsOf(1),
  ...ADDING,
  settings: {
    ...SETTINGS,
    forgetsOffset: {
      kind: "boolean",
      truePerMillion: 0,
      about: "deliberate bug: clients do not request missed entries",
    },
  },
  node: () => guest("./programs/ws-server.mjs"),
  client: (host, { settings }) =>
    guestClient("./programs/ws-client.mjs", { env: { FORGETS_OFFSET: String(settings.forgetsOffset) } })(host),
  faults,
  checks: [delivery(() => ({ converges: true }))],
});

export const guestSocketIo: Scenario = scenario({
  ...listed("guest-socket-io"),
  floors: floorsOf(1),
  ...ADDING,
  settings: {
    ...SETTINGS,
    transports: { kind: "choice", of: ["websocket", "polling,websocket"], about: "the transports that clients use" },
    hasSessionBug: {
      kind: "boolean",
      truePerMillion: 0,
      about: "without the workaround of tests/findings/socket-io-session",
    },
    hasBufferBug: {
      kind: "boolean",
      truePerMillion: 0,
      about: "without the workaround of tests/findings/socket-io-buffer",
    },
  },
  node: (_, { settings }) =>
    guest("./programs/socket-io-server.mjs", { env: { HAS_SESSION_BUG: String(settings.hasSessionBug) } }),
  client: (host, { settings }) =>
    guestClient("./programs/socket-io-client.mjs", {
      env: { TRANSPORTS: settings.transports, HAS_BUFFER_BUG: String(settings.hasBufferBug) },
    })(host),
  faults,
  checks: [delivery(() => ({ converges: true }))],
});

export const guestMqtt: Scenario = scenario({
  ...listed("guest-mqtt"),
  floors: floorsOf(1),
  ...ADDING,
  settings: {
    ...SETTINGS,
    qos: { kind: "choice", of: [0, 1, 2], about: "at most once, at least once, exactly once" },
    mixesQos: { kind: "boolean", about: "a message at QoS 0 follows each value" },
    hasPubrelBug: {
      kind: "boolean",
      truePerMillion: 0,
      about: "without the workaround of tests/findings/aedes-pubrel",
    },
  },
  node: (_, { settings }) =>
    guest("./programs/mqtt-broker.mjs", { env: { HAS_PUBREL_BUG: String(settings.hasPubrelBug) } }),
  client: (host, { settings }) =>
    guestClient("./programs/mqtt-client.mjs", {
      env: { QOS: String(settings.qos), MIXES_QOS: String(settings.mixesQos) },
    })(host),
  faults,
  checks: [delivery(({ qos }) => ({ mayLose: qos === 0, timesMax: qos === 1 ? Infinity : 1 }))],
});
