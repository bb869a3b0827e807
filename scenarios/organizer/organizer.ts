/** Scenarios in which three devices, each with one user, edit and sync notes. See scenarios/README.md. */
import { CONNECTION_KINDS } from "../../nemesis/kinds/connections.ts";
import { FAULT_KINDS, type FaultKind, UNDETECTABLE_KINDS } from "../../nemesis/kinds/registry.ts";
import { type PlannedOperation, type Scenario, scenario } from "../../run/scenario.ts";
import { floorsOf } from "../floors.ts";
import { PACE_SETTING, paced } from "../pace.ts";
import { runDevice, userClient } from "./device.ts";
import { sendInvalid } from "./faulty-peer.ts";
import { listed } from "./index.ts";
import { SENTENCES } from "./sentences.ts";
import { ACTIONS } from "./user.ts";
import { watchDevices } from "./watch.ts";

const SYNC_PORT = 7400;
const GARBLE = "send-invalid";
const DAMAGE_KINDS: readonly FaultKind[] = ["disk-rot", "disk-latent", ...UNDETECTABLE_KINDS];

const SETTINGS = {
  nodes: { kind: "choice", of: [3], about: "devices" },
  clients: { kind: "choice", of: [3], about: "users; one for each device" },
  chaosUs: { kind: "integer", min: 800_000, max: 1_500_000, about: "length of the chaos phase" },
  healing: { kind: "choice", of: ["all"], about: "every device returns" },
  topology: { kind: "choice", of: ["hub", "ring", "mesh"], about: "which devices connect to which" },
  pingUs: {
    kind: "integer",
    min: 60_000,
    max: 400_000,
    isLogarithmic: true,
    about: "interval of pings and reconnects",
  },
  batchBytes: { kind: "integer", min: 1, max: 4_000, isLogarithmic: true, about: "size of a batch of changes" },
  memtableBytes: { kind: "integer", min: 1_000, max: 40_000, isLogarithmic: true, about: "size of a memtable" },
  pace: PACE_SETTING,
} as const;

function peersOf(name: string, nodes: readonly string[], topology: string): readonly string[] {
  if (topology === "ring") return [nodes[(nodes.indexOf(name) + 1) % nodes.length]!];
  return (topology === "hub" ? nodes.slice(0, 1) : nodes).filter((peer) => peer !== name);
}

function organizerScenario(name: string, kinds: readonly FaultKind[], operationsPerUser: number): Scenario {
  return scenario({
    ...listed(name),
    settings: SETTINGS,
    node: (node, { nodes, settings }) => {
      const { topology, pingUs, batchBytes, memtableBytes } = settings;
      const peers = peersOf(node, nodes, topology).map((host) => ({ host, port: SYNC_PORT }));
      return (host) => runDevice(host, { port: SYNC_PORT, peers, pingUs, batchBytes, memtableBytes });
    },
    client: (host) => {
      const user = userClient(host);
      return {
        invoke: (op) =>
          op.f === GARBLE ? sendInvalid(host, { host: op.value as string, port: SYNC_PORT }) : user.invoke(op),
      };
    },
    operations: (random, { nodes, clients, settings }) => {
      const thinkUsMax = Math.floor((2 * settings.chaosUs) / operationsPerUser);
      const operations = Array.from({ length: operationsPerUser * clients.length }, (_, i): PlannedOperation => {
        const process = i % clients.length;
        // Some actions follow within one network latency, so that devices edit concurrently even without a fault.
        const afterUs = random.below(random.chance(300_000) ? settings.latencyUs : thinkUsMax);
        return { process, afterUs, f: random.pick([...ACTIONS, GARBLE]), value: nodes[process % nodes.length]! };
      });
      const asRead = ({ value }: PlannedOperation) => ({ f: "look", value });
      return paced(operations, random, settings, { operationUs: 2 * settings.latencyUs, asRead });
    },
    livenessOperations: (process, { nodes }) => [
      { process, afterUs: 0, f: "add", value: nodes[process % nodes.length]! },
    ],
    faults: {
      kinds: [...kinds, ...CONNECTION_KINDS],
      lastingHarmMax: () => 1,
      // A device needs no quarantine after undetectable disk damage: each boot uses a new actor name, and any peer
      // supplies the missing changes.
      selfQuarantined: UNDETECTABLE_KINDS,
      intensityPerMille: 2_000,
      points: { disk: ["write", "sync", "rename"], mark: ["organizer.partial-batch"] },
      episodes: () => ({ recovery: { disk: ["write", "sync", "rename"], mark: ["organizer.partial-batch"] } }),
    },
    watch: (control, { nodes }, options) => watchDevices(control, nodes, options),
    checks: [],
    sentences: () => SENTENCES,
    floors: floorsOf(5),
  });
}

const SURVIVED_KINDS = FAULT_KINDS.filter((kind) => !DAMAGE_KINDS.includes(kind));

export const organizer: Scenario = organizerScenario("organizer", SURVIVED_KINDS, 10);
export const organizerBusy: Scenario = organizerScenario("organizer-busy", [...SURVIVED_KINDS, "reader-stall"], 30);
export const organizerDamage: Scenario = organizerScenario(
  "organizer-damage",
  FAULT_KINDS.filter((kind) => kind !== "disk-latent"),
  15,
);
