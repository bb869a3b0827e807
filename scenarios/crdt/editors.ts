/**
 * The scenario `crdt-editors`, which compares the public interface of documents with a plain model. Each node has a
 * main document, which it journals and relays, and a second one, which exchanges changes only with the main one.
 */
import type { Scenario } from "../../run/scenario.ts";
import type { Host } from "../../sim/host.ts";
import type { Random } from "../../sim/random.ts";
import * as crdt from "../../systems/crdt/index.ts";
import { Journal } from "../../systems/kit/journal.ts";
import { feature } from "../features.ts";
import { CheckedDocument, type Document } from "./checked-document.ts";
import { type DocumentNode, documentScenario, type NodeOptions } from "./document-base.ts";
import { relay } from "./document-relay.ts";
import { recordOf } from "./editor-calls.ts";
import {
  catchUp,
  diverge,
  editInListener,
  eraseSecret,
  moveTogether,
  refillErased,
  removeSecret,
  repeatChange,
  writeTogether,
} from "./editor-scripts.ts";
import { dropsWaiting, EDITOR_KNOBS } from "./knobs.ts";
import { largeSave } from "./large-document.ts";
import { call, USER, undoAlone, undoCreation, undoInDeleted, undoOwn, undoTogether } from "./undo-model.ts";

const PORT = 7106;
const PROPERTY = "document-sync";
/** Field sets for record types that are incompatible with the scenario's own. A document must refuse their bytes. */
const INCOMPATIBLE: readonly crdt.RecordFields[] = [
  { title: crdt.pnCounter },
  { tags: crdt.orSet(crdt.textCodec) },
  { unknown: crdt.fugueText },
];
/**
 * The field names from which each script draws one to edit. Fields with more kinds of edit are repeated, so that they
 * are drawn more often.
 */
const FIELDS = [...Object.keys(recordOf(() => 0).fields), ..."title labels notes notes cards cards cards".split(" ")];
/** Each operation runs two of these scripts, after those that it always runs. */
const RARE_SCRIPTS = [
  ...[catchUp, editInListener, eraseSecret, refillErased, removeSecret, removeSecret, repeatChange],
  ...[moveTogether, undoCreation, undoInDeleted, writeTogether],
];

export const crdtEditors: Scenario = documentScenario("crdt-editors", {
  start,
  knobs: EDITOR_KNOBS,
  settings: {
    // An operation makes about a hundred checked calls, so a run needs only a few.
    editsPerNode: {
      kind: "choice",
      of: [1, 1, 1, 2, 2, 4],
      others: [6, 8, 16],
      inOlderRepros: 16,
      about: "operations of each node",
    },
    startsLarge: feature(250_000, "every collection of the document starts with dozens of entries"),
  },
  goals: [
    {
      what: "a document that starts large",
      settings: { startsLarge: [true] },
      prefers: { editsPerNode: [1, 2], nodes: [3] },
      fromRuns: [1],
    },
  ],
});

async function start(host: Host, options: NodeOptions): Promise<DocumentNode> {
  const { nodes, logBytesMax, streamOf } = options;
  const create = (random: Random): Document => {
    // Give the last-writer-wins fields a clock that returns random times, to test a clock that jumps back and forth.
    return new crdt.CrdtDocument(
      recordOf(() => random.below(1000)),
      { logBytesMax, random },
    );
  };
  const document = create(streamOf("main"));
  if (options.startsLarge) document.receive(largeSave(options.choiceSeed));
  const files = { folder: "/editors", name: "editors", bytesMax: 6000, snapshot: () => [document.save()] };
  const journal = await Journal.open(host, { ...files, absorb: (bytes) => document.receive(bytes) });
  const main = new CheckedDocument(host, "main", document);
  const channels = relay(host, PORT, document, (bytes) => {
    const outcome = main.receive("changes from a node", bytes);
    // The network may damage the bytes.
    if (outcome !== "throws DecodeError") main.expect(PROPERTY, "the outcome of receive", outcome, outcome === true);
  });
  let stored = Promise.resolve();
  document.subscribe(({ changes }) => {
    stored = journal.append(changes);
  });
  channels.keepAsking(nodes);
  // This undo history lasts for the whole boot, so that it undoes steps after other nodes have made further edits.
  const history = new crdt.UndoHistory(document, { origins: [USER], stepsMax: 8 });
  const act = (random: Random): void => {
    const loaded = create(random);
    loaded.receive(document.save());
    main.unsent.length = 0;
    const second = new CheckedDocument(host, "second", loaded);
    const exchange = (): void => {
      transfer(main, second, random);
      transfer(second, main, random);
      second.expect(PROPERTY, "after an exchange, the value", second.value, main.value);
    };
    exchange();
    const rare = random.shuffle(RARE_SCRIPTS).slice(0, 2);
    for (const script of [diverge, undoAlone, undoTogether, undoTogether, ...rare]) {
      const [own, peer] = random.shuffle([main, second]);
      script({ own: own!, peer: peer!, exchange }, { field: random.pick(FIELDS), focus: random.below(6), random });
      history.endStep();
      if (random.chance(200_000)) undoOwn(main, history);
      if (random.chance(200_000)) call(main, history, "redo");
      exchange();
    }
  };
  return {
    summary: () => JSON.stringify(document.read()),
    invoke: async ({ value }) => {
      const version = document.version();
      act(streamOf(`edit ${value}`));
      channels.send(host.random.pick(nodes), document.changesSince(version));
      await stored;
      return { type: "ok" };
    },
  };
}

/**
 * Delivers the changes of `from` to `to`, by a randomly chosen one of the documented methods. Sometimes it first
 * delivers damaged and incompatible bytes, which `to` must refuse.
 */
function transfer(from: CheckedDocument, to: CheckedDocument, random: Random): void {
  const receive = (what: string, bytes: Uint8Array | ArrayBuffer, expected: unknown): void =>
    to.expect(PROPERTY, `the outcome of receive(${what})`, to.receive(what, bytes), expected);
  const [source, events] = [from.document, from.unsent.splice(0)];
  const way = random.below(13);
  if (way === 0) {
    const bytes = source.changesSince(to.document.version());
    bytes[random.below(bytes.length)]! ^= 1;
    receive("damaged changes", bytes, "throws DecodeError");
    const other = new crdt.CrdtDocument(crdt.crdtRecord(random.pick(INCOMPATIBLE)), { random });
    receive(`a save of the fields [${Object.keys(other.fields)}]`, other.save(), "throws incompatible-record");
  }
  if (way < 5) receive("changesSince", source.changesSince(to.document.version()).slice().buffer, true);
  else if (way < 10) for (const bytes of random.shuffle(events)) to.receive("an event", bytes);
  else if (way === 10) receive("a save", source.save(), true);
  else if (way === 11) {
    // Test that a saved document includes buffered events. A relay server gets all events but the first, so it must
    // buffer them. The user `to` gets those events only through the server's saved document.
    const server = crdt.CrdtDocument.open(undefined, { random });
    for (const bytes of events.slice(1)) server.receive(bytes);
    receive("a save with waiting changes", server.save(), true);
    for (const bytes of events.slice(0, 1)) to.receive("an event", bytes);
  } else {
    const server = crdt.CrdtDocument.open(source.save(), { random });
    receive("a server's changesSince", server.changesSince(to.document.version()), true);
  }
  if (dropsWaiting()) receive("changesSince, after dropped changes", source.changesSince(to.document.version()), true);
}
