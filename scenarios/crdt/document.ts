/**
 * The scenario `crdt-document`. Each node edits a document, writes its events to a journal and relays them. One field
 * of the document lists all updates, so the other fields can be checked against that list.
 */
import { CORE_STORMS } from "../../run/definition/storm-settings.ts";
import { listenTo, watchMonitors } from "../../run/monitors.ts";
import { running } from "../../run/minority.ts";
import { type Client, type Scenario, scenario } from "../../run/scenario.ts";
import type { Host, HostRandom } from "../../sim/host.ts";
import { Random } from "../../sim/random.ts";
import * as crdt from "../../systems/crdt/index.ts";
import { Journal } from "../../systems/kit/journal.ts";
import { CORE_DISK_POINTS, feature, HEALING_ALL, outsiders } from "../features.ts";
import { floorsOf } from "../floors.ts";
import { BoardUser } from "./board.ts";
import { DeployedDevice } from "./document-deploys.ts";
import { AwkwardListeners } from "./document-listeners.ts";
import { documentOrders } from "./document-orders.ts";
import { relay } from "./document-relay.ts";
import { listed } from "./index.ts";

const PORT = 7100;
const TEXTS = ["", "a", "__proto__", "\ud83d", "\ude00\0", "é😀", "long".repeat(50)];
/**
 * An entry in the document's list of updates. `after` is the id of an update that the writer had seen, or null. A
 * client may repeat an `id`, but `name` is unique.
 */
type Update = { id: number; text: string; after: number | null; name: string };
type Settings = { readonly logBytesMax: number; readonly hasAwkwardListeners: boolean; readonly choiceSeed: number };
type Records = { "document.view": () => string; "document.stored": number };
const TYPE = crdt.crdtRecord({
  updates: crdt.fugueList(crdt.jsonValueCodec as crdt.ValueCodec<Update>),
  text: crdt.fugueText,
  counts: crdt.crdtMap(crdt.textCodec, crdt.counter.store),
  open: crdt.orSet(crdt.integerCodec),
});

/**
 * Creates a document that only receives changes. It never writes, so it needs no unique actor name and gets a constant
 * random source.
 */
const createReceiver = (logBytesMax = 65_536): crdt.CrdtDocument<typeof TYPE.fields> =>
  new crdt.CrdtDocument(TYPE, { logBytesMax, random: { uint32: () => 0 } });

export const crdtDocument: Scenario = scenario({
  ...listed("crdt-document"),
  // The "edit-badly" operations are invalid on purpose, so it is expected that none of them succeeds.
  acceptedGaps: ["operations: edit-badly", "errors: edit-badly"],
  settings: {
    storm: CORE_STORMS,
    healing: HEALING_ALL,
    hasOutsiders: outsiders(300_000),
    logBytesMax: { kind: "choice", of: [0, 500, 65_536], about: "bytes of recent updates that are kept" },
    hasAwkwardListeners: feature(400_000, "listeners throw, edit, receive and replace each other"),
    choiceSeed: { kind: "integer", min: 0, max: 999_999, about: "decides edits and listeners' acts" },
  },
  nodesAreClients: true,
  node: () => () => {},
  client: (host, { nodes, settings }) => {
    const started = start(host, nodes, settings);
    return { invoke: async (operation) => (await started).invoke(operation) };
  },
  operations: (random, { nodes, settings }) =>
    Array.from({ length: 16 * nodes.length }, (_, id) => ({
      process: id % nodes.length,
      afterUs: random.pick([0, random.below(settings.chaosUs >> 2)]),
      f: random.pick(["edit", "edit", "edit", "edit-badly"]),
      value: id,
    })),
  faults: {
    kinds: ["partition", "loss", "duplicate", "reorder", "corrupt", "pause", "kill", "power-loss"],
    storms: true,
    points: { disk: CORE_DISK_POINTS },
    episodes: ({ hasOutsiders }) =>
      hasOutsiders ? { abandoned: { transfers: ["changes"], perMillion: 700_000 } } : {},
  },
  watch: (control, { nodes }, options) => {
    const views = new Map<string, () => string>();
    const stored: { readonly id: number; readonly host: string }[] = [];
    listenTo<Records>(control, {
      "document.view": (view, { host }) => void views.set(host, view),
      "document.stored": (id, { host }) => void stored.push({ id, host }),
      "host.down": (host) => void views.delete(host),
    });
    const pending = (): string | null => {
      const survivors = running(control, nodes);
      const [first, ...others] = survivors.map((node) => views.get(node)?.());
      if (first === undefined || others.some((view) => view !== first)) return "the nodes have different documents";
      const isKept = (id: number): boolean => first.includes(`"id":${id},`) && first.includes(`"operation":${id}}`);
      const lost = stored.find(({ id, host }) => survivors.includes(host) && !isKept(id));
      return lost === undefined ? null : `the acknowledged update ${lost.id} is lost`;
    };
    const eventually = [{ name: "crdt-converged", withinUs: 5_000_000, pending }];
    const monitors = [documentOrders(createReceiver)];
    return { silently: eventually, eventually, monitors: watchMonitors(control, [], options, monitors).monitors };
  },
  floors: floorsOf(10),
});

async function start(host: Host, nodes: readonly string[], settings: Settings): Promise<Client> {
  const boot = `${host.name}#${host.boot.incarnation}`;
  // Edits and listeners draw from their own seeded streams. With `host.random`, a rerun under different timing would
  // test different edits.
  const streamOf = (name: string): HostRandom => new Random(String(settings.choiceSeed), `${boot}/${name}`);
  const isAwkward = settings.hasAwkwardListeners;
  const document = new crdt.CrdtDocument(TYPE, { random: streamOf("actor"), logBytesMax: settings.logBytesMax });
  const files = { folder: "/document", name: "document", bytesMax: 2000, snapshot: () => [document.save()] };
  const journal = await Journal.open(host, { ...files, absorb: (bytes) => document.receive(bytes) });
  const { logBytesMax } = settings;
  const board = await BoardUser.start(host, { nodes, logBytesMax, isAwkward, streamOf });
  const device = await DeployedDevice.start(host, { nodes, logBytesMax, streamOf });
  let edits = 0;
  const edit = (id: number, isValid: boolean, random: HostRandom): void => {
    const after = random.pick([null, ...document.fields.open.read()]);
    const update = { id, text: random.pick(TEXTS), after, name: `${boot}/${++edits}` };
    document.update(({ updates, text, counts, open }) => {
      text.insert(random.between(0, text.length), update.text);
      counts.at(update.text).add(1);
      if (isAwkward && random.chance(300_000)) failInside(host, random, document, () => edit(-1, false, random));
      open.add(id);
      if (after !== null) open.delete(after);
      updates.insert(random.between(0, updates.length), [isValid ? update : { ...update, id: NaN }]);
    });
  };
  const acts = streamOf("listeners");
  const editInListener = (): void => edit(1_000_000 + acts.uint32(), true, acts);
  const listeners = new AwkwardListeners(host, acts, document, createReceiver, editInListener);
  const channels = relay(host, PORT, document, (bytes) => listeners.during(() => document.receive(bytes)));
  let stored = Promise.resolve();
  listeners.addObserver();
  if (isAwkward) listeners.addAwkward();
  document.subscribe((event) => {
    check(host, document);
    stored = journal.append(event.changes);
    channels.send(host.random.pick(nodes), event.changes);
  });
  if (isAwkward) listeners.addAwkward();
  host.observe("document.view", () => () => JSON.stringify(document.read()) + board.summary() + device.summary());
  channels.keepAsking(nodes);
  return {
    invoke: async ({ f, value }) => {
      const boardStored = board.act(streamOf(`board ${value}`));
      const deviceStored = device.act(streamOf(`device ${value}`), value as number);
      try {
        listeners.during(() => edit(value as number, f === "edit", streamOf(`edit ${value}`)));
      } catch (error) {
        host.always(f !== "edit", "document-accepts", () => String(error));
        return { type: "fail", error: String(error) };
      }
      await stored;
      await boardStored;
      await deviceStored;
      host.observe("document.stored", () => value);
      return { type: "ok" };
    },
  };
}

/**
 * Makes an invalid call from inside a running update. The call must throw, and leave the update's earlier edits intact.
 */
function failInside(
  host: Host,
  random: HostRandom,
  document: crdt.CrdtDocument<typeof TYPE.fields>,
  editBadly: () => void,
): void {
  const calls = {
    "an invalid nested update": editBadly,
    "a nested update with a promise": () => document.update(({ open }) => Promise.resolve(open.add(-1))),
    "a receive inside an update": () => document.receive(document.save()),
  };
  const [what, call] = random.pick(Object.entries(calls));
  try {
    call();
  } catch {
    return;
  }
  host.always(false, "document-refuses", () => `accepted ${what}`);
}

function check(host: Host, document: crdt.CrdtDocument<typeof TYPE.fields>): void {
  const { updates, text, counts, open } = document.read();
  const ids = new Set(updates.map(({ id }) => id));
  const closed = new Set(updates.flatMap(({ after }) => after ?? []));
  const missing = [...closed].filter((id) => !ids.has(id));
  host.always(missing.length === 0, "document-causal", () => ({ missing }));
  const actual = {
    length: text.length,
    counts: TEXTS.map((key) => (Object.hasOwn(counts, key) ? counts[key]! : 0)),
    open,
  };
  const expected = {
    length: updates.reduce((sum, update) => sum + update.text.length, 0),
    counts: TEXTS.map((key) => updates.filter((update) => update.text === key).length),
    open: [...ids].filter((id) => !closed.has(id)).sort((a, b) => a - b),
  };
  host.always(JSON.stringify(actual) === JSON.stringify(expected), "document-fields", () => ({ actual, expected }));
}
