/**
 * Tests Raft's storage alone, on one node: batches, truncations and snapshots under crashes and disk errors, and
 * recovery from damaged copies of its files (drills). Without a group to simulate, a run can afford far more restarts.
 */
import type { HistoryEvent } from "../../checkers/history.ts";
import type { Verdict } from "../../checkers/verdict.ts";
import { unknownVerdict, validVerdict } from "../../run/checks.ts";
import { type Client, type PlannedOperation, type Scenario, scenario } from "../../run/scenario.ts";
import type { Codec, Host } from "../../sim/host.ts";
import { feature, has } from "../features.ts";
import { floorsOf } from "../floors.ts";
import { storageWriter, WRITES, type Write } from "../raft/storage/writer.ts";
import { listed } from "./index.ts";
import type { KvExtension } from "./settings.ts";

const DRILLED = "storage.drilled";
const PORT = 7000;
const OPERATIONS = 300;
const TIMEOUT_US = 60_000;
const WEIGHTS: { readonly [write in Write]: number } = {
  save: 12,
  confirm: 3,
  "take-snapshot": 2,
  "install-snapshot": 1,
  reopen: 1,
  drill: 5,
};

const WEIGHTED: readonly Write[] = WRITES.flatMap((write) => new Array<Write>(WEIGHTS[write]).fill(write));
/** Number of storage operations that `drillStorage` performs. */
const WRITES_ALONE = 80;

/** A request for one storage operation. The node sends the same message back when the operation is done. */
type Request = { readonly id: number; readonly write: Write };

const codec: Codec<Request> = {
  typeOf: ({ write }) => write,
  encode: ({ id, write }) => Uint8Array.of(WRITES.indexOf(write), id >> 8, id),
  decode: ([write = 0, high = 0, low = 0]) => ({ id: (high << 8) + low, write: WRITES[write] ?? "drill" }),
};

export const kvStorage: Scenario = scenario({
  ...listed("kv-storage"),
  checksLeaks: { files: 2 },
  settings: {
    nodes: { kind: "choice", of: [1], about: "hosts with a storage" },
    clients: { kind: "choice", of: [1], about: "client processes" },
    chaosUs: { kind: "integer", min: 1_500_000, max: 2_500_000, about: "length of the chaos phase" },
    latencyUs: { kind: "choice", of: [200], about: "mean one-way latency of a link" },
    segmentBytes: { kind: "integer", min: 512, max: 4_096, isLogarithmic: true, about: "size of a log segment" },
  },
  node: (_name, { settings }) => storageWriter(settings.segmentBytes, serve),
  client: (host, { nodes }) => clientOf(host, nodes[0]!),
  operations: (random) => Array.from({ length: OPERATIONS }, () => operation(random.pick(WEIGHTED))),
  livenessOperations: () => (["save", "reopen", "drill"] as const).map(operation),
  faults: {
    kinds: ["power-loss", "kill", "disk-torn", "disk-eio", "disk-full", "disk-short-read"],
    intensityPerMille: 3000,
    points: { disk: ["sync", "write-done", "rename", "rename-done", "unlink-done", "open-done"] },
    episodes: () => ({ recovery: { disk: ["sync", "rename-done", "unlink-done"] } }),
  },
  checks: [{ name: DRILLED, check: ({ history }) => drilled(history) }],
  floors: floorsOf(20),
});

export const storageDrills: KvExtension = {
  settings: {
    hasStorageDrills: feature(200_000, "the last client's host also recovers Raft's storage from damaged files"),
  },
  isOn: has("hasStorageDrills"),
  start: (_control, { clients }) => ({ clientBoots: (host) => host.name === clients.at(-1) && drillStorage(host) }),
};

/**
 * Runs random storage operations and recovery drills on a host that no fault targets. Runs only at the first boot,
 * because the model of the expected contents does not survive a restart.
 */
function drillStorage(host: Host): void {
  if (!host.boot.isClusterFirst) return;
  const writeAll = async (perform: (write: Write) => Promise<void>): Promise<void> => {
    for (let i = 0; i < WRITES_ALONE; i++) await perform(host.random.pick(WEIGHTED));
    host.mark("kv.storage-drilled");
  };
  const writer = storageWriter(host.random.between(512, 4_096), (_, perform) =>
    host.spawn("drills", () => writeAll(perform)),
  );
  host.spawn("storage", async () => writer(host));
}

/**
 * Returns an unknown verdict unless the run completed a recovery drill. The node itself makes the assertions, and most
 * of them are in the drills.
 */
function drilled(history: readonly HistoryEvent[]): Verdict {
  const { length } = history.filter(({ f, type }) => f === "drill" && type === "ok");
  return length === 0 ? unknownVerdict(DRILLED, 0, "no drill was completed") : validVerdict(DRILLED, length);
}

function operation(f: Write): PlannedOperation {
  return { process: 0, afterUs: 0, f, value: null };
}

function serve(host: Host, perform: (write: Write) => Promise<void>): void {
  let isBusy = false;
  const socket = host.net.open<Request>({
    port: PORT,
    codec,
    onMessage: async (request, from) => {
      if (isBusy) return;
      isBusy = true;
      await perform(request.write);
      isBusy = false;
      socket.send(from, request);
    },
  });
}

function clientOf(host: Host, node: string): Client {
  let lastId = 0;
  let onDone = (): void => undefined;
  const socket = host.net.open<Request>({
    port: 0,
    codec,
    onMessage: ({ id }) => (id === lastId ? onDone() : undefined),
  });
  return {
    invoke: ({ f }) =>
      new Promise((resolve) => {
        const timer = host.timers.after(TIMEOUT_US, () => resolve({ type: "info", error: "no answer" }));
        onDone = () => {
          timer.cancel();
          resolve({ type: "ok" });
        };
        socket.send({ host: node, port: PORT }, { id: ++lastId, write: f as Write });
      }),
  };
}
