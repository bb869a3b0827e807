/**
 * The replicated map and the document store as `seedbed serve` runs them: on a single port, with production timers, and
 * with values around and above the size of a datagram.
 */
import type { Sentences } from "../../run/definition/sentences.ts";
import { listenTo } from "../../run/monitors.ts";
import { running } from "../../run/minority.ts";
import { type Client, type Scenario, type ScenarioContext, scenario, type Watch } from "../../run/scenario.ts";
import type { Control } from "../../sim/control.ts";
import type { DatagramSocket, Host } from "../../sim/host.ts";
import { startDocuments } from "../../systems/crdt-store/documents.ts";
import { jsonCodec } from "../../systems/kit/json-codec.ts";
import { WHOLE_BYTES_MAX } from "../../systems/kit/large-datagrams.ts";
import { onSinglePort } from "../../systems/kit/single-port.ts";
import type { KvUpdate, KvValue } from "../../systems/membership/membership.ts";
import { startMembership } from "../../systems/membership/node.ts";
import { productionOptions } from "../../systems/membership/production.ts";
import { CORE_DISK_POINTS, HEALING_ALL, outsiders } from "../features.ts";
import { floorsOf } from "../floors.ts";
import { extended } from "../../run/scenario-extension.ts";
import { onlyCopyMonitor } from "../only-copy.ts";
import { listed } from "./index.ts";
import { runLoneNode } from "./lone-node.ts";

const SETTINGS = {
  nodes: { kind: "choice", of: [2, 3, 3], about: "nodes" },
  clients: { kind: "choice", of: [2], about: "client processes" },
  chaosUs: { kind: "integer", min: 6_000_000, max: 12_000_000, about: "length of the chaos phase, in microseconds" },
  healing: HEALING_ALL,
  store: { kind: "choice", of: ["map", "documents"], about: "membership's replicated map, or the CRDT store" },
  rejoins: {
    kind: "boolean",
    inOlderRepros: false,
    about: "with the map: a node stops its membership once, and starts it again in the same process",
  },
  hasLoneNode: {
    kind: "boolean",
    inOlderRepros: false,
    about: "n1 also runs a membership that knows no other node, and whose files get damaged",
  },
} as const;

type Context = ScenarioContext<typeof SETTINGS>;

/** A client operation that adds a member of `bytes` characters to the set of a key. */
type Addition = { readonly id: number; readonly key: string; readonly bytes: number };
type Message = Addition & { readonly type: "add" | "added" };

type Store = {
  read(key: string): KvValue | null;
  /** Returns what must be equal on converged nodes, apart from the values. */
  summary(): string;
  update(key: string, updates: readonly KvUpdate[]): Promise<boolean>;
};

type Records = { readonly "served.store": Store; readonly "served.acknowledged": Addition };

const KEYS = ["a", "b", "c", "d", "e", "f"];
const PEER_PORT = 7100;
const CLIENT_PORT = 7180;

/**
 * The served scenario without the setting `hasOutsiders`, for embedding in the `membership` scenario. That scenario
 * decides itself whether a minority stays down after healing.
 */
export const servedPart: Scenario = scenario(
  extended(
    {
      ...listed("membership-served"),
      checksLeaks: { files: 1, sockets: 3, timers: 16 },
      sentences: async (): Promise<Sentences> => (await import("./sentences.ts")).membershipSentences(),
      settings: SETTINGS,
      node: (_name, context) => (host) => startNode(host, context),
      client,
      operations: (random) =>
        Array.from({ length: 40 }, (_, id) => {
          const large = random.pick([WHOLE_BYTES_MAX + random.between(-200, 600), random.between(30_000, 100_000)]);
          const value = { id, key: random.pick(KEYS), bytes: random.chance(150_000) ? large : 10 };
          return { process: id % 2, afterUs: random.between(10_000, 1_000_000), f: "add", value };
        }),
      livenessOperations: (process) => [
        { process, afterUs: 0, f: "add", value: { id: 100 + process, key: "a", bytes: 10 } },
      ],
      faults: {
        kinds: [
          ...(["partition", "loss", "delay", "duplicate", "reorder", "corrupt", "hold"] as const),
          ...(["kill", "power-loss", "pause", "disk-torn", "disk-stall", "disk-full"] as const),
        ],
        points: { disk: CORE_DISK_POINTS, message: ["envelope"], mark: ["pieces.repeated"] },
        // Declare a timeout for faults to outlast, long enough for SWIM to declare a node dead.
        timing: () => ({ timeoutsUs: [3_000_000] }),
        episodes: ({ healing }) => ({
          recovery: { message: ["envelope"] },
          transfers: ["envelope"],
          ...(healing !== "all" && { abandoned: { transfers: ["envelope"], perMillion: 500_000 } }),
        }),
      },
      watch,
      checks: [],
      limits: { livenessUsMax: 60_000_000 },
      floors: floorsOf(8),
    },
    [onlyCopyMonitor("hasLoneNode")],
  ),
);

export const membershipServed: Scenario = scenario({
  ...servedPart,
  settings: { ...servedPart.settings, hasOutsiders: outsiders(300_000, { nodes: [3] }) },
});

function memberOf({ id, bytes }: Addition): string {
  return `${id}:`.padEnd(bytes, `${id}-0123456789`);
}

async function startStore(real: Host, { nodes, settings }: Context): Promise<Store> {
  const name = `${real.name}:${PEER_PORT}`;
  const host = onSinglePort(real, { port: PEER_PORT, name, cluster: "served" });
  const others = nodes.map((node) => `${node}:${PEER_PORT}`).filter((node) => node !== name);
  if (settings.store === "documents") {
    const documents = await startDocuments(host, others, 1);
    const summary = (): string => `the keys [${documents.keys()}], with the digest ${documents.status().digest}`;
    return { read: documents.get, summary, update: (key, updates) => documents.update(key, updates, 0) };
  }
  let membership = await startMembership(host, productionOptions(others));
  let isRunning = true;
  if (settings.rejoins && real.boot.incarnation === 1)
    host.timers.after(host.random.below(Math.floor(settings.chaosUs / 2)), async () => {
      if (host.random.chance(500_000)) await membership.leave(500_000);
      isRunning = false;
      await membership.stop();
      membership = await startMembership(host, productionOptions(others));
      isRunning = true;
    });
  return {
    read: (key) => membership.kv.read(key).value,
    summary: () => `the keys [${membership.kv.keys()}]`,
    update: async (key, updates) => isRunning && (await membership.kv.requestOp(key, null, updates)).kind === "ok",
  };
}

async function startNode(host: Host, context: Context): Promise<void> {
  const store = await startStore(host, context);
  host.observe("served.store", () => store);
  const socket: DatagramSocket<Message> = host.net.open<Message>({
    port: CLIENT_PORT,
    codec: jsonCodec(),
    onMessage: async (message, from) => {
      const isDone = await store.update(message.key, [{ kind: "add", field: "set", members: [memberOf(message)] }]);
      if (!isDone) return;
      host.observe("served.acknowledged", () => message);
      socket.send(from, { ...message, type: "added" });
    },
  });
  if (context.settings.hasLoneNode && host.name === context.nodes[0]) await runLoneNode(host);
}

function client(host: Host, { nodes }: Context): Client {
  let onAdded = (_id: number): void => {};
  const socket = host.net.open<Message>({ port: 0, codec: jsonCodec(), onMessage: ({ id }) => onAdded(id) });
  return {
    invoke: ({ value }) =>
      new Promise((resolve) => {
        const addition = value as Addition;
        host.timers.after(200_000, () => resolve({ type: "info", error: "timeout" }));
        onAdded = (id) => void (id === addition.id && resolve({ type: "ok" }));
        socket.send({ host: host.random.pick(nodes), port: CLIENT_PORT }, { ...addition, type: "add" });
      }),
  };
}

function watch(control: Control, { nodes }: Context): Watch {
  const stores = new Map<string, Store>();
  const acknowledged = new Map<number, { readonly key: string; readonly member: string; readonly host: string }>();
  listenTo<Records>(
    control,
    {
      "served.store": (store, { host }) => void stores.set(host, store),
      "served.acknowledged": (added, { host }) =>
        void acknowledged.set(added.id, { key: added.key, member: memberOf(added), host }),
      "host.down": (host) => void stores.delete(host),
    },
    nodes,
  );
  const pending = (): string | null => {
    const survivors = running(control, nodes);
    if (stores.size < survivors.length) return "a node has not started";
    for (const key of KEYS) {
      const sets = survivors.map((node) => stores.get(node)!.read(key)?.sets.get("set") ?? []);
      const all = sets.flat();
      const short = sets.findIndex((set) => all.some((member) => !set.includes(member)));
      if (short >= 0) return `${survivors[short]} lacks a member of ${key} that another node has`;
      for (const [id, added] of acknowledged)
        if (added.key === key && survivors.includes(added.host) && !all.includes(added.member))
          return `addition ${id} to ${key} is on no node`;
    }
    const summaries = new Set(survivors.map((node) => stores.get(node)!.summary()));
    return summaries.size === 1 ? null : `the nodes have ${[...summaries].join(", and ")}`;
  };
  // The deadline covers one sweep of the probe for unreachable nodes, and two periods of anti-entropy.
  const condition = { withinUs: 30_000_000, pending };
  return {
    silently: [{ name: "served-converges", ...condition }],
    eventually: [{ name: "served-converges-again", ...condition }],
  };
}
