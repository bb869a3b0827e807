/** A CRDT document with every kind of field and codec, built with whichever release of the library is passed in. */
import { editRandomly } from "../../systems/crdt/document/histories.fixture.ts";
import type * as Library from "../../systems/crdt/index.ts";
import { Random } from "../../sim/random.ts";

/** Returns a record with every type that a document can hold. `editSample` edits all of its fields. */
export function sampleRecordOf(crdt: typeof Library) {
  const { crdtMap, crdtRecord, crdtTable, integerCodec, jsonValueCodec, movableList, textCodec } = crdt;
  const [register, set] = [crdt.mvRegister(integerCodec), crdt.orSet(textCodec)];
  const drawn = {
    fugueText: crdt.fugueText,
    rgaText: crdt.rgaText,
    identifierText: crdt.identifierText,
    fugueList: crdt.fugueList(jsonValueCodec),
    rgaList: crdt.rgaList(jsonValueCodec),
    identifierList: crdt.identifierList(jsonValueCodec),
    pnCounter: crdt.pnCounter,
    counter: crdt.counter,
    set,
    register,
    last: crdt.lwwRegister({ codec: crdt.numberCodec, nowUs: () => 5, aheadUsMax: 0 }),
    flags: crdtRecord({ enabled: crdt.enableWinsFlag, disabled: crdt.disableWinsFlag }),
    registers: crdtMap(textCodec, crdtMap(textCodec, register.store).store),
    sets: crdtMap(textCodec, set.store),
    counts: crdtMap(textCodec, crdt.counter.store),
    switches: crdtMap(textCodec, crdt.enableWinsFlag.store),
    table: crdtTable(textCodec, crdtTable(textCodec, crdt.rgaText)),
    cards: movableList(crdtRecord({ text: crdt.fugueText, parts: movableList(crdt.pnCounter) })),
  };
  const [bytes, choices] = [crdt.mvRegister(crdt.bytesCodec), crdt.orSet(crdt.booleanCodec)];
  return crdtRecord({ drawn: crdtRecord(drawn), views: crdt.gCounter, bytes, choices });
}

/** Makes one update that edits every field of the sample's record. */
export function editSample(document, record, random: Random): void {
  document.update(({ drawn, views, bytes, choices }) => {
    for (const [name, type] of Object.entries(record.fields.drawn.fields)) editRandomly(type, drawn[name], random);
    views.add(1);
    bytes.set(Uint8Array.of(random.below(256), 0));
    choices.add(random.below(2) === 0);
  });
}

/**
 * Returns what two users' documents write after concurrent edits, in hexadecimal, and their final value as JSON.
 * `changes` lead from `earlierSave`, whose version is `earlierVersion`, to `save`.
 */
export function documentSample(crdt: typeof Library, options: Library.DocumentOptions) {
  const record = sampleRecordOf(crdt);
  const random = new Random("1", "document sample");
  const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString("hex");
  const [a, b] = [0, 1].map(() => new crdt.CrdtDocument(record, { ...options, random }));
  const events: string[] = [];
  for (const each of [a, b]) each.subscribe(({ changes, isLocal }) => isLocal && events.push(hex(changes)));
  const editBoth = (): void => {
    for (const each of [a, b, a, b]) editSample(each, record, random);
    a.receive(b.changesSince(a.version()));
    b.receive(a.changesSince(b.version()));
  };
  editBoth();
  editBoth();
  const [earlierSave, earlierVersion] = [a.save(), a.version()];
  editBoth();
  return {
    value: JSON.stringify(a.read()),
    save: hex(a.save()),
    earlierSave: hex(earlierSave),
    earlierVersion: hex(earlierVersion),
    changes: hex(a.changesSince(earlierVersion)),
    events,
  };
}
