import { expect, test } from "vitest";
import { sweep } from "../../../tests/sweep.ts";
import { sealChecksum } from "../../kit/checksum.ts";
import * as crdt from "../index.ts";
import { drawHistory, pair, sync } from "./histories.fixture.ts";

const { fugueText, rgaText } = crdt;

test.each([fugueText, rgaText])("a cursor of $name stays with its character, and agrees between copies", (text) => {
  for (let seed = 0; seed < sweep(10, 500); seed++) {
    const { random, type, create } = drawHistory(seed, { text });
    const peers = [create(0), create(), create()];
    const cursors = [];
    for (let step = 0; step < 40; step++) {
      const peer = random.pick(peers);
      const { text } = peer.fields;
      const position = random.between(0, text.length);
      if (random.below(3) > 0) text.insert(position, String.fromCharCode(0x100 + step, 0x200 + step));
      else text.delete(position, Math.min(3, text.length - position));
      const side = random.pick(["before", "after"]);
      const offset = side === "before" ? 0 : -1;
      cursors.push({ bytes: text.cursorAt(position, side), offset, character: text.read()[position + offset] });
      expect(text.positionOf(cursors.at(-1).bytes)).toBe(position);
      if (random.below(3) === 0) sync(peer, random.pick(peers));
    }
    for (const i of [1, 2, 1]) sync(peers[0], peers[i]);
    const copies = [...peers, crdt.CrdtDocument.load(type, peers[0].save())];
    const merged = peers[0].read().text;
    for (const { bytes, offset, character } of cursors) {
      const positions = copies.map(({ fields }) => fields.text.positionOf(bytes));
      expect(positions).toEqual(Array(4).fill(positions[0] ?? "a position"));
      if (character === undefined) expect(positions[0]).toBe(offset === 0 ? merged.length : 0);
      else if (merged.includes(character)) expect(positions[0] + offset).toBe(merged.indexOf(character));
    }
  }
});

test("cursors of an empty text stay at its ends, and one of a deleted character where that was", () => {
  const [a, b] = pair({ text: fugueText });
  const { text } = a.fields;
  const ends = [text.cursorAt(0, "after"), text.cursorAt(0)];
  expect(ends.map(text.positionOf)).toEqual([0, 0]);
  text.push("a😀bc");
  const inner = [text.cursorAt(3, "after"), text.cursorAt(3).buffer];
  expect(inner.map(b.fields.text.positionOf)).toEqual([null, null]);
  text.delete(1, 3);
  text.insert(0, "to ");
  sync(a, b);
  expect([...ends, ...inner].map(b.fields.text.positionOf)).toEqual([0, 5, 4, 4]);
});

test("wrong positions, damaged bytes and the cursors of other fields are refused", () => {
  const [document] = pair({ a: fugueText, b: fugueText, c: crdt.identifierText }, ({ a }) => a.push("abc"));
  const { a, b, c } = document.fields;
  for (const position of [-1, 4, 0.5, "1"]) expect(() => a.cursorAt(position)).toThrow(crdt.CrdtError);
  expect(() => a.cursorAt(0, "left")).toThrow('"before" or "after"');
  expect(() => c.cursorAt(0)).toThrow("identifier-list(text) has no cursors");
  const cursor = a.cursorAt(1);
  expect(Buffer.from(cursor).toString("hex")).toMatchInlineSnapshot(`"20e5f665015f8a6301030008415145424151454202"`);
  const damaged = [...cursor].flatMap((byte, i) => [cursor.slice(0, i), cursor.with(i, byte ^ 1)]);
  const resealed = [cursor.with(4, 2), Uint8Array.of(...cursor, 0), cursor.slice(0, -1)].map((it) => sealChecksum(it));
  for (const bad of [...damaged, ...resealed, document.version(), document.save()])
    expect(() => a.positionOf(bad)).toThrow(crdt.DecodeError);
  expect(() => a.positionOf("cursor")).toThrow(TypeError);
  expect(() => b.positionOf(cursor)).toThrow('foreign-context: the cursor is not one of ["b"]');
});
