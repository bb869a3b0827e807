import { expect, test } from "vitest";
import { Random } from "../../../sim/random.ts";
import { make } from "../messages.ts";
import { decode, encode } from "../protobuf.ts";
import { entryOfOutline, outlineOf } from "./outline.ts";

test("an outline is its event without the value, and says its length", () => {
  const random = new Random("1", "outlines");
  const some = (bits: number): number => (random.chance(200_000) ? 0 : random.logarithmic(1, 1 << bits));
  for (let i = 0; i < 500; i++) {
    const [key, value] = [some(9), some(15)].map((length) => String.fromCharCode(random.below(256)).repeat(length));
    const revisions = { create_revision: some(30) * 999, mod_revision: some(30), version: some(10) };
    const kv = make("KeyValue", { key: key!, value: value!, lease: `${-some(30)}`.replace("-0", "0"), ...revisions });
    const event = make("Event", { type: random.pick(["PUT", "DELETE"]), kv });
    const bytes = encode("Event", event);
    const entry = entryOfOutline("e", outlineOf(bytes));
    expect([entry.bytes, decode("Event", entry.value)]).toEqual([bytes.length, { ...event, kv: { ...kv, value: "" } }]);
  }
});
