/** Nodes of different releases talk to each other, so the snapshot of this test may only gain lines. */
import { expect, test } from "vitest";
import { crdtTable, movableList, textCodec } from "../../systems/crdt/index.ts";
import { CrdtDocument, crdtRecord, fugueList, jsonValueCodec, pnCounter } from "../../systems/crdt/index.ts";
import { WIRE_SAMPLES } from "./wire-samples.ts";

test.each(Object.keys(WIRE_SAMPLES))("the encoding of %s is the released one", (name) => {
  const [codec, messages] = WIRE_SAMPLES[name];
  const encoded = messages.map((message) => codec.encode(message));
  expect(encoded.map((bytes) => codec.decode(bytes))).toEqual(messages);
  expect(encoded.map((bytes) => Buffer.from(bytes).toString("hex")).join("\n")).toMatchSnapshot();
});

test("the encodings of a CRDT document in format 2 are the released ones", () => {
  const type = crdtRecord({ columns: crdtTable(textCodec, movableList(pnCounter)), list: fugueList(jsonValueCodec) });
  const [a, b] = [1, 2].map((n) => new CrdtDocument(type, { logBytesMax: 0, random: { uint32: () => n } }));
  const encoded = [];
  b.subscribe(({ changes, isLocal }) => isLocal && encoded.push(changes));
  a.fields.list.push([1, 2]);
  b.receive(a.save());
  b.update(({ columns }) => [columns.add("todo").push(), columns.get("todo").push()]);
  b.update(({ list }) => [list.delete(0), list.push([3])]);
  encoded.push(b.changesSince(a.version()), b.save());
  for (const bytes of encoded) a.receive(bytes);
  expect(a.read()).toEqual({ columns: { todo: [0, 0] }, list: [2, 3] });
  expect([b.version(), ...encoded].map((bytes) => Buffer.from(bytes).toString("hex")).join("\n")).toMatchSnapshot();
});
