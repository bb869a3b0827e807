/** The library as a JavaScript program with untidy data calls it. */
import { expect, test, vi } from "vitest";
import { withNodeEngine } from "../../runtime/engine/engine.ts";
import { Control } from "../../sim/control.ts";
import { demandFit } from "./crdt.ts";
import * as crdt from "./index.ts";

const [set, bytes] = [crdt.orSet(crdt.textCodec), crdt.mvRegister(crdt.bytesCodec)];
const lww = (codec) => crdt.lwwRegister({ codec, nowUs: () => 1.5, aheadUsMax: 9 });
const mapOf = (codec) => crdt.crdtMap(crdt.textCodec, crdt.mvRegister(codec).store);
const put = (t, s, a, v, key = "k") => t.update(s.store, key, (old) => crdt.putOver(old, s.seen, a, v));
const WRITES = [
  [crdt.orSet, (t, s, a, v) => t.add(s.seen, a, v), (t, s) => t.values(s.store)[0]],
  [crdt.gSet, (_t, _s, _a, add) => ({ add }), (t, s) => t.values(s)[0]],
  [crdt.dvvSet, (t, s, a, v) => t.put(s, a, new crdt.Clock(), v), (t, s) => t.read(s).value[0]],
  [lww, (t, s, a, v) => t.write(s, a, v), (t, s) => t.read(s)],
  [mapOf, put, (t, s) => crdt.mvRegister(t.store.nested.codec).valuesOf(t.get(s.store, "k"))[0]],
  [crdt.merkleRegister, (t, s, _a, v) => t.write(s, v), (t, s) => t.read(s)[0].value],
  [crdt.moveTree, (t, s, child, meta) => t.move(s, "a", { child, parent: "root", meta }), (t, s) => t.metaOf(s, "a")],
  [crdt.fugueList, (t, s, a, v) => t.insert(s, a, 0, [v]), (t, s) => t.read(s)[0]],
  [() => crdt.identifierText, (t, s, a, v) => t.insert(s, a, 0, v), (t, s) => t.read(s)],
  [() => crdt.pnCounter, (_t, s, a, v) => crdt.pnCounterAdd(s, a, v), (_t, s) => crdt.pnCounterValue(s)],
];
const mutable = { ...crdt.jsonValueCodec, isImmutable: false, read: (reader) => JSON.parse(reader.text("JSON")) };
const CODECS = [mutable, ...Object.values(crdt).filter((it) => it.keyOf)];
const untidy = () => ["", "5", "\ud800", 80, 1.5, NaN, 1e300, 1n, true, null, undefined, {}, [1], Buffer.of(1)];

test.each(WRITES)("a value or actor is refused, or comes back and shares no object (%#)", (make, write, read) => {
  const scribble = (value) => (value instanceof Uint8Array ? value.fill(9) : Reflect.set(Object(value), 0, 9));
  let storedCount = 0;
  for (const [type, actor] of CODECS.flatMap((codec) => ["a", 5].map((actor) => [make(codec), actor])))
    for (const [i, value] of untidy().entries()) {
      const state = type.create();
      try {
        type.apply(state, write(type, state, actor, value));
      } catch (error) {
        expect([error.code, crdt.equalStates(type, state, type.create())]).toEqual(["out-of-range", true]);
        continue;
      }
      for (const each of [value, read(type, state)]) scribble(each);
      const saved = Buffer.from(crdt.encodeState(type, state));
      const loaded = crdt.decodeState(type, saved);
      scribble(saved);
      expect(read(type, loaded)).toEqual(untidy()[i]);
      storedCount += 1;
    }
  expect(storedCount).toBeGreaterThan(0);
});

test.each([
  ["needs a codec", () => crdt.mvRegister()],
  ["pass state.seen", () => set.add(set.create(), "a", "x")],
  ['"0" is not an integer', () => crdt.fugueText.insert(crdt.fugueText.create(), "a", "0", "x")],
  ["or null", () => demandFit(set, set.create(), undefined, false)],
  ["prepare must return", () => demandFit(set, set.create(), Promise.reject(), false)],
])("a wrong call is explained: %s", (message, call) => expect(call).toThrow(message));

test("removing what is absent changes nothing", () => {
  const map = crdt.crdtMap(crdt.textCodec, set.store);
  const state = map.create();
  for (const op of [map.remove(state.store, "k"), map.update(state.store, "k", (old) => set.remove(old, "m"))]) {
    map.apply(state, op);
    crdt.applyValidated(map, state, op);
  }
  expect(crdt.equalStates(map, state, map.create())).toBe(true);
});

test("a register builds no key of its bytes", () => {
  const [keyOf, state] = [vi.spyOn(crdt.bytesCodec, "keyOf"), bytes.create()];
  crdt.applyValidated(bytes, state, bytes.put(state, "a", Uint8Array.of(1)));
  expect([bytes.read(state).value, keyOf.mock.calls]).toEqual([[Uint8Array.of(1)], []]);
  keyOf.mockRestore();
});

test.each([set, mapOf(crdt.textCodec)])("duplicates in $name take linear work, and reused dots are found", (type) => {
  const [state, ops] = [type.create(), []];
  const scans = ["keys", Symbol.iterator].map((name) => vi.spyOn(state.store.entries, name));
  for (let i = 0; i < 200; i++) {
    // A collection of up to 16 entries is scanned. A larger one is scanned only when its index has doubled.
    if (i === 32) for (const scan of scans) scan.mockClear();
    const [op, other] = [`${i >> 1}`, "other"].map(
      (key) => type.add?.(state.seen, "a", key) ?? put(type, state, "a", "", key),
    );
    if (ops.push(op) % 3 === 0) type.merge(state, type.deltaOf(state, op));
    for (const each of [op, ops[i >> 1]]) crdt.applyValidated(type, state, each);
    expect(type.validateOp(state, other).code).toBe("double-spent-dot");
  }
  expect(scans.flatMap(({ mock }) => mock.calls).length).toBeLessThan(8);
});

/** Runs `script` on two hosts. */
const simulate = (script) =>
  withNodeEngine({}, async (engine) => {
    const [control, peers, done] = [new Control({ seed: "untidy", engine }), ["a", "b", "b"], []];
    const program = async (host) => void done.push(await script(host, { type: set, peers, port: 1 }));
    for (const name of ["a", "b"]) control.addHost({ name, program });
    for (const name of ["a", "b"]) control.boot(name, true);
    await control.run(3_000_000);
    return [...control.world.properties.uncaught, ...done];
  });

test.each([crdt.Replica, crdt.OpReplica, crdt.KeyedReplica])("%o refuses bad options and updates", async (Class) => {
  const bad = Object.entries({
    type: crdt.orSet,
    peers: "b",
    port: "1",
    roundUs: 0,
    roundBytesMax: NaN,
    folder: "/..",
  });
  const results = await simulate(async (host, options) => {
    const [replica, words] = [await Class.start(host, options), []];
    const note = (error) => words.push(error.message.split(/:? /)[0]);
    for (const [key, value] of [...bad, ["port", 2]]) await Class.start(host, { ...options, [key]: value }).catch(note);
    const update = (op, copies) => replica.update(...(replica.get ? ["k"] : []), () => op, copies).catch(note);
    const [x, y] = ["x", "y"].map((value) => set.add(set.create().seen, replica.actor, value));
    for (const [op, copies] of [[x, 2], [x, NaN], [Promise.resolve(x)], [x, 1], [y]]) await update(op, copies);
    return words;
  });
  const words = [...bad.map(([key]) => key), "folder", "copies", "copies", "out-of-range", "double-spent-dot"];
  expect(results).toEqual([words, words]);
});

test.each([1_000, 0])(
  "a large replica that keeps %i deltas converges, and encodes only to send",
  async (deltaCountMax) => {
    const [wholeCount] = await simulate(async (host, options) => {
      const type = { ...set, writeState: vi.fn(set.writeState) };
      const replica = await crdt.Replica.start(host, { ...options, type, deltaCountMax, roundUs: 10_000 });
      for (let i = 0; i < 20; i++)
        await replica.update((state, actor) => set.add(state.seen, actor, "x".repeat(i || 20_000)), 1);
      return type.writeState.mock.calls.filter(([, state]) => state === replica.state).length;
    });
    expect(wholeCount).toBeLessThan(deltaCountMax === 0 ? 100 : 8);
  },
);
