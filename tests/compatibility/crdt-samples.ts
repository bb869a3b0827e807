/** A few operations on each CRDT type, built with whichever release of the library is passed in. */
import type * as Library from "../../systems/crdt/index.ts";

/** Hexadecimal encodings: each operation, and the state after all of them. */
export type CrdtBytes = { readonly ops: readonly string[]; readonly state: string };

export type CrdtSample = { readonly type: Library.CrdtType<unknown, unknown>; readonly bytes: CrdtBytes };

export function crdtSamples(crdt: typeof Library): readonly CrdtSample[] {
  function sample<S, O>(type: Library.CrdtType<S, O>, ...steps: ((state: S) => O | null)[]): CrdtSample {
    const state = type.create();
    const ops = steps.map((step) => {
      const op = step(state)!;
      type.apply(state, op);
      return Buffer.from(crdt.encodeOp(type, op)).toString("hex");
    });
    return { type, bytes: { ops, state: Buffer.from(crdt.encodeState(type, state)).toString("hex") } };
  }
  const { textCodec, integerCodec, counter } = crdt;
  const [set, twoPhase] = [crdt.orSet(textCodec), crdt.twoPhaseSet(crdt.bytesCodec)];
  const map = crdt.crdtMap(textCodec, set.store);
  const lww = crdt.lwwRegister({ codec: textCodec, nowUs: () => 5, aheadUsMax: 100 });
  const [multi, dvv] = [crdt.mvRegister(integerCodec), crdt.dvvSet(textCodec)];
  const [tree, merkle] = [crdt.moveTree(textCodec), crdt.merkleRegister(textCodec)];
  const grow = crdt.growList(integerCodec);
  const texts = [crdt.fugueText, crdt.rgaText, crdt.identifierText] as (typeof crdt.fugueText)[];
  const lists = [crdt.fugueList, crdt.rgaList, crdt.identifierList] as (typeof crdt.fugueList)[];
  return [
    sample(crdt.versionVector, (s) => s.next("a")),
    sample(crdt.causalContext, (s) => s.next("a")),
    sample(crdt.gCounter, (s) => crdt.gCounterIncrement(s, "a", 300)),
    sample(crdt.pnCounter, (s) => crdt.pnCounterAdd(s, "a", -2)),
    sample(
      crdt.boundedCounter,
      (s) => crdt.boundedCounterIncrement(s, "a", 3),
      (s) => crdt.boundedCounterDecrement(s, "a", 2),
    ),
    sample(crdt.gSet(crdt.numberCodec), () => ({ add: 1.5 })),
    sample(
      twoPhase,
      (s) => twoPhase.add(s, Uint8Array.of(1)),
      (s) => twoPhase.remove(s, Uint8Array.of(1)),
    ),
    sample(
      set,
      (s) => set.add(s.seen, "a", "x"),
      (s) => set.add(s.seen, "b", "é😀"),
      (s) => set.remove(s.store, "x"),
    ),
    sample(
      map,
      (s) => map.update(s.store, "k", () => set.add(s.seen, "a", "x")),
      (s) => map.touch(s.seen, "b", "l"),
      (s) => map.remove(s.store, "l"),
    ),
    sample(counter, (s) => counter.add(s.seen, "a", -9)),
    ...[crdt.enableWinsFlag, crdt.disableWinsFlag].map((flag) => sample(flag, (s) => flag.set(s, "a", true))),
    ...[crdt.maxRegister, crdt.minRegister].map((of) => sample(of(textCodec), () => ({ value: "m" }))),
    sample(lww, (s) => lww.write(s, "a", "x")),
    sample(multi, (s) => multi.put(s, "a", 7)),
    sample(dvv, (s) => dvv.put(s, "a", dvv.read(s).seen, "x")),
    sample(tree, (s) => tree.move(s, "a", { child: "p", parent: crdt.TREE_ROOT, meta: "m" })),
    sample(
      merkle,
      (s) => merkle.write(s, "x"),
      (s) => merkle.write(s, "y"),
    ),
    sample(grow, (s) => grow.insert(s, "a", 0, [1, -3])),
    ...texts.map((text) =>
      sample(
        text,
        (s) => text.insert(s, "a", 0, "hello"),
        (s) => text.insert(s, "b", 2, "é"),
        (s) => text.delete(s, { position: 1, count: 3 }),
      ),
    ),
    ...lists
      .map((of) => of(crdt.booleanCodec))
      .map((list) => sample(list, (s) => list.insert(s, "a", 0, [true, false]))),
  ];
}
