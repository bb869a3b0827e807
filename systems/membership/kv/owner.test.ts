import fc from "fast-check";
import { expect, test } from "vitest";
import { Random } from "../../../sim/random.ts";
import { Clock } from "../../crdt/causal/clock.ts";
import { joinEntries, type KvEntry, makeEntry, stateOf } from "./entry.ts";
import { applyOwned } from "./owner.ts";
import { applyUpdates, kvMap, plainValue } from "./value.ts";

const EMPTY = makeEntry("k", new Clock(), kvMap.create());
const membersOf = (entry: KvEntry) => plainValue(stateOf(entry)).sets.get("f") ?? [];
const node = fc.constantFrom("a", "b", "c");

/** Each write builds on a merge of any two earlier versions, as after a lost or restored disk. */
const write = fc.record({
  name: node,
  owner: node,
  bases: fc.tuple(fc.nat(), fc.nat()),
  ports: fc.subarray([1, 2, 3]),
  isOrdinary: fc.boolean(),
});

test("versions with equal clocks have equal members, whatever the writers had forgotten", () => {
  const holds = (writes) => {
    const versions = [EMPTY];
    const random = new Random("owner", "test");
    const join = (x, y) => joinEntries(x, y, null) ?? x;
    for (const [i, { name, owner, bases, ports, isOrdinary }] of writes.entries()) {
      const base = bases.map((at) => versions[at % versions.length]).reduce(join);
      const [clock, state] = [base.clock.copy(), stateOf(base)];
      const wanted = name === owner ? ports.map((port) => `${owner}${port}`) : [];
      const unwanted = membersOf(base).filter((each) => each.startsWith(owner) && !wanted.includes(each));
      const updates = [
        { kind: "add", field: "f", members: wanted },
        { kind: "remove", field: "f", members: unwanted },
      ];
      const host = { name, random, boot: { incarnation: 1.8e12 + (i + 1) * 1e3 } };
      if (isOrdinary) applyUpdates(state, `${name}#${i}`, updates);
      if (isOrdinary || applyOwned(host, owner, { clock, state }, updates)) clock.raise(`${name}#${i}`, 1);
      versions.push(makeEntry("k", clock, state));
      expect(membersOf(versions.at(-1)).filter((each) => each.startsWith(owner))).toEqual(wanted);
    }
    for (let i = 0; i < 4; i++)
      expect(membersOf(random.shuffle([...versions]).reduce(join))).toEqual(membersOf(versions.reduce(join)));
  };
  fc.assert(fc.property(fc.array(write, { maxLength: 12, size: "max" }), holds), { numRuns: 300 });
});
