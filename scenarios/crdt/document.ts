/**
 * The scenario `crdt-document`. Each node edits a document, writes its events to a journal and relays them. One field
 * of the document lists all updates, so the other fields can be checked against that list.
 */
import type { Scenario } from "../../run/scenario.ts";
import type { Host, HostRandom } from "../../sim/host.ts";
import * as crdt from "../../systems/crdt/index.ts";
import { Journal } from "../../systems/kit/journal.ts";
import { type DocumentNode, documentScenario, type NodeOptions } from "./document-base.ts";
import { DeployedDevice } from "./document-deploys.ts";
import { AwkwardListeners } from "./document-listeners.ts";
import { documentOrders } from "./document-orders.ts";
import { relay } from "./document-relay.ts";
import { reject, reportCall } from "./observation.ts";
import { mismatch } from "./plain-copy.ts";

const PORT = 7100;
const TEXTS = ["", "a", "__proto__", "\ud83d", "\ude00\0", "é😀", "long".repeat(50)];
/**
 * An entry in the document's list of updates. `after` is the id of an update that the writer had seen, or null. A
 * client may repeat an `id`, but `name` is unique.
 */
type Update = { id: number; text: string; after: number | null; name: string };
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

export const crdtDocument: Scenario = documentScenario("crdt-document", {
  start,
  calls: ["edit", "edit", "edit", "edit-badly"],
  isKept: (summary, id) => summary.includes(`"id":${id},`) && summary.includes(`"operation":${id}}`),
  monitors: () => [documentOrders(createReceiver)],
});

async function start(host: Host, options: NodeOptions): Promise<DocumentNode> {
  const { nodes, logBytesMax, isAwkward, streamOf } = options;
  const boot = `${host.name}#${host.boot.incarnation}`;
  const document = new crdt.CrdtDocument(TYPE, { random: streamOf("actor"), logBytesMax });
  const files = { folder: "/document", name: "document", bytesMax: 2000, snapshot: () => [document.save()] };
  const journal = await Journal.open(host, { ...files, absorb: (bytes) => document.receive(bytes) });
  const device = await DeployedDevice.start(host, options);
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
    reportCall(host, () => `${event.isLocal ? "edits" : "receives changes of"} the fields [${event.fields}]`);
    check(host, document);
    stored = journal.append(event.changes);
    channels.send(host.random.pick(nodes), event.changes);
  });
  if (isAwkward) listeners.addAwkward();
  channels.keepAsking(nodes);
  return {
    summary: () => JSON.stringify(document.read()) + device.summary(),
    invoke: async ({ f, value }) => {
      const deviceStored = device.act(streamOf(`device ${value}`), value as number);
      try {
        listeners.during(() => edit(value as number, f === "edit", streamOf(`edit ${value}`)));
      } catch (error) {
        host.always(f !== "edit", "document-accepts", () => String(error));
        return { type: "fail", error: String(error) };
      }
      await stored;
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
  reject(host, "document-fields", mismatch("the document", actual, expected));
}
