/** Documents whose application adds fields. */
import fc from "fast-check";
import { expect, test } from "vitest";
import { sweep } from "../../../tests/sweep.ts";
import * as crdt from "../index.ts";

const { CrdtDocument, crdtRecord, fugueText, pnCounter, textCodec } = crdt;
const last = crdt.lwwRegister({ codec: crdt.integerCodec, nowUs: () => 0, aheadUsMax: 0 });
/** The path, the type and an edit of each field. Some have one type, so an operation could pass for its neighbour's. */
const FIELDS = [
  [
    "text",
    fugueText,
    (it, n) => (n % 3 === 0 && it.length > 0 ? it.delete(0) : it.insert(n % (it.length + 1), `${n}`)),
  ],
  ["constructor", pnCounter, (it, n) => it.add(n + 1)],
  ["count", pnCounter, (it, n) => it.add(-n - 1)],
  [
    "7",
    crdt.crdtMap(textCodec, crdt.counter.store),
    (it, n) => (it.has(`${n % 3}`) ? it.delete(`${n % 3}`) : it.at(`${n % 3}`).add(1)),
  ],
  ["more.__proto__", crdt.orSet(textCodec), (it, n) => it.add(`${n}`)],
  ["more.last", last, (it, n) => it.set(n)],
  ["more.deep.a", crdt.enableWinsFlag, (it, n) => it.set(n % 2 === 0)],
  ["more.deep.b", crdt.enableWinsFlag, (it, n) => it.set(n % 2 === 0)],
].map(([path, type, edit]) => ({ path: path.split("."), type, edit }));

function recordOf(fields: typeof FIELDS, depth = 0) {
  const inner = (name: string) =>
    recordOf(
      fields.filter(({ path }) => path[depth] === name),
      depth + 1,
    );
  const entries = fields.map(({ path, type }) => [path[depth], path.length > depth + 1 ? inner(path[depth]) : type]);
  return crdtRecord(Object.fromEntries(entries));
}

const at = (fields, path: string[]) => path.reduce((outer, name) => outer[name], fields);

test("devices that add fields at any time behave like twins that always had all, and lose no edit", () => {
  const steps = fc.array(fc.tuple(fc.nat(2), fc.nat(7), fc.nat(999)), { minLength: 50 });
  const first = fc.shuffledSubarray(FIELDS, { minLength: 1 });
  const counts = { widened: 0, narrowed: 0 };
  const property = fc.property(first, steps, fc.constantFrom(0, 100, 9999), (initial, script, logBytesMax) => {
    const sent = [];
    let actors = 0;
    /** `pair` has the device's document and its twin. */
    const start = (fields: typeof FIELDS, previous?) => {
      const actor = actors++;
      const options = { logBytesMax, random: { uint32: () => actor } };
      const pair = [recordOf(fields), recordOf(FIELDS)].map((type, i) =>
        previous ? CrdtDocument.load(type, previous.pair[i].save(), options) : new CrdtDocument(type, options),
      );
      pair[0].subscribe(({ changes }) => sent.push({ fields, bytes: [changes] }));
      pair[1].subscribe(({ changes }) => sent.at(-1).bytes.push(changes));
      return { fields, pair };
    };
    const covers = (reader, writer) => writer.fields.every((field) => reader.fields.includes(field));
    const deliver = (device, message) => {
      const receive = (i: number) => device.pair[i].receive(message.bytes[i]);
      expect(receive(0)).toBe(receive(1));
      if (!covers(device, message)) counts.narrowed += 1;
      else if (!covers(message, device)) counts.widened += 1;
    };
    const pull = (device, other) => {
      const answer = (it, i) => it.changesSince(device.pair[i].version());
      deliver(device, { fields: other.fields, bytes: other.pair.map(answer) });
    };
    const devices = [0, 1, 2].map(() => start(initial));
    for (const [i, action, n] of script) {
      const { fields, pair } = devices[i];
      const { path, edit } = fields[n % fields.length];
      if (action < 3) for (const document of pair) document.update((all) => edit(at({ ...all }, path), n));
      else if (action === 3)
        devices[i] = start([...new Set([FIELDS[n % 8], ...fields, ...devices[n % 3].fields])], devices[i]);
      else if (action === 4 || sent.length === 0) pull(devices[i], devices[n % 3]);
      else deliver(devices[i], sent[n % sent.length]);
      const [own, twin] = devices[i].pair.map((it) => devices[i].fields.map((field) => at(it.read(), field.path)));
      expect(own).toEqual(twin);
    }
    const [upgraded, replayed] = [devices.map((device) => start(FIELDS, device)), start(FIELDS)];
    for (const message of sent.toReversed()) deliver(replayed, message);
    for (const device of upgraded) for (const other of upgraded) pull(device, other);
    for (const { pair } of [...upgraded, replayed]) {
      expect(pair[0].save()).toEqual(pair[1].save());
      expect(JSON.stringify(pair[0].read())).toBe(JSON.stringify(replayed.pair[1].read()));
    }
  });
  fc.assert(property, { seed: 1, numRuns: sweep(6, 500) });
  expect(Math.min(counts.widened, counts.narrowed)).toBeGreaterThan(20);
}, 600_000);
