import { expect, test } from "vitest";
import { RangeLayout } from "./layout.ts";
import { LeaseMonitor } from "./lease-monitor.ts";
import { OnceMonitor } from "./once-monitor.ts";
import { ReplicaMonitor } from "./replica-monitor.ts";
import { RequestMonitor } from "./request-monitor.ts";
import { TilingMonitor } from "./tiling-monitor.ts";

const members = [1, 2, 3].map((id) => ({ id, node: `n${id}`, store: id }));
const range = (id, start, end, generation) => ({ id, start, end, generation, revision: generation, members });
const lease = (sequence, member, start, expiration) => ({ sequence, member, start, expiration });
const [WHOLE, LEFT, RIGHT, MERGED] = [
  range(1, "", null, 1),
  range(1, "", "m", 2),
  range(2, "m", null, 2),
  range(1, "", null, 3),
];
const SPLIT = { kind: "split", key: "m" };
const FIRST = { host: "n1", range: 1, generation: 1, lease: 1 };
const SECOND = { host: "n2", range: 2, generation: 2, lease: 1 };
const step = (kind, index, descriptor, held, more = {}) => [
  "step",
  { kind, index, descriptor, lease: held, floor: 0, ...more },
];
const read = (period, key, timestamp) => ["read", { ...period, spans: [{ start: key, end: `${key}\0` }], timestamp }];
const write = (period, index, key, request) => ["write", { ...period, index, keys: [key], timestamp: 60, request }];
const replica = (kind, descriptor) => ["replica", { kind, host: "n1", store: 1, member: 1, descriptor }];
const state = (host, checksum) => ["state", { host, range: 1, index: 8, checksum: () => checksum }];

/** A range splits, the right part gets another leaseholder, and the two merge again. */
const STORY = {
  found: replica("founded", WHOLE),
  acquire: step("acquire", 2, WHOLE, lease(1, 1, 10, 100)),
  open: ["tenure", { ...FIRST, ...WHOLE, isOpen: true, floor: 10 }],
  read: read(FIRST, "x", 50),
  write: write(FIRST, 3, "x", "a"),
  writeAgain: write(FIRST, 3, "x", "a"),
  state: state("n1", 7),
  stateAgain: state("n2", 7),
  request: ["request", SPLIT],
  split: step("split", 4, LEFT, lease(1, 1, 10, 100), { right: RIGHT }),
  foundRight: replica("founded", RIGHT),
  answer: ["answer", { request: SPLIT, isGranted: true }],
  acquireRight: step("acquire", 2, RIGHT, lease(1, 2, 70, 200)),
  openRight: ["tenure", { ...SECOND, ...RIGHT, isOpen: true, floor: 70 }],
  readRight: read(SECOND, "x", 80),
  writeRight: write(SECOND, 3, "x", "b"),
  freeze: step("freeze", 4, RIGHT, lease(1, 2, 70, 200), { left: 1, leftGeneration: 2 }),
  merge: step("merge", 5, MERGED, lease(1, 1, 10, 100), { right: RIGHT }),
  retire: replica("retired", RIGHT),
  succeed: step("acquire", 6, MERGED, lease(2, 3, 100, 300)),
  last: null,
};

function violationsOf(changes) {
  const layout = new RangeLayout();
  const monitors = [
    new TilingMonitor(layout),
    new LeaseMonitor(layout, (timeUs) => timeUs + 5),
    new RequestMonitor(layout, { splits: false, merges: true, moves: false, repairs: false }),
    new OnceMonitor(),
    new ReplicaMonitor(layout, () => false),
  ];
  for (const [kind, record] of Object.values({ ...STORY, ...changes }).filter(Boolean)) {
    for (const { listens } of monitors)
      listens[`ranges.${kind}`]?.(record, { incarnation: 1, timeUs: 0, ...record.moment });
    if (kind === "step") layout.apply(record);
    if (kind === "replica") layout.found(record);
  }
  for (const monitor of monitors) monitor.finish?.();
  return monitors.flatMap(({ violations }) => violations.map(({ message }) => message));
}

const changed = (name, fields) => ({ [name]: [STORY[name][0], { ...STORY[name][1], ...fields }] });

test("the monitors accept a split, a change of leaseholder and a merge", () => {
  expect(violationsOf({})).toEqual([]);
});

const after = (kind, index) => step(kind, index, MERGED, lease(2, 3, 100, 300));
const MOVE = { ask: ["request", { kind: "move", key: "", node: "n1" }], begin: after("begin-change", 7) };

test("the monitors accept moves that follow each other", () => {
  expect(violationsOf({ ...MOVE, end: after("end-change", 8), again: after("begin-change", 9) })).toEqual([]);
});

test.each([
  ["begin-change without a cause", { ...MOVE, giveUp: after("begin-change", 8) }],
  ["no range starts", changed("succeed", { descriptor: { ...MERGED, end: "z" } })],
  ["without a split", { foundRight: replica("founded", { ...RIGHT, id: 9 }) }],
  ["the new range has", changed("split", { right: { ...RIGHT, start: "n" } })],
  ["has been used before", changed("split", { right: { ...RIGHT, id: 1 } })],
  ["generation did not grow", changed("merge", { descriptor: { ...MERGED, generation: 2 } })],
  ["must keep its bounds", changed("succeed", { descriptor: { ...MERGED, end: "z" } })],
  ["was not frozen for it", { freeze: null }],
  ["was not frozen for it", changed("freeze", { leftGeneration: 1 })],
  ["can still take its keys", { merge: step("thaw", 5, RIGHT, lease(1, 2, 70, 200)) }],
  ["has taken its keys", { last: step("thaw", 5, RIGHT, lease(1, 2, 70, 200)) }],
  ["before the previous one ends", changed("succeed", { lease: lease(2, 3, 99, 300) })],
  ["shortened or replaced", changed("succeed", { kind: "extend" })],
  ["floor of range 1 went back", changed("split", { floor: 5 })],
  ["not its own", changed("open", { host: "n2" })],
  ["beyond the end of its lease", changed("read", { timestamp: 101 })],
  ["above the floor of its successor", changed("openRight", { floor: 59 })],
  ["after its successor", { writeRight: read(FIRST, "x", 60) }],
  ["does not own the keys", { foundRight: read(FIRST, "x", 60) }],
  ["it is frozen", { merge: read(SECOND, "x", 90) }],
  ["outside any tenure", { open: null }],
  ["earlier lease or generation", { last: write(FIRST, 7, "a", null) }],
  ["on the fastest clock", changed("read", { moment: { timeUs: 96 } })],
  ["from an earlier boot", { read: changed("open", { moment: { incarnation: 2 } }).open }],
  ["split without a cause", { request: null }],
  ["release without a cause", changed("succeed", { kind: "release" })],
  ["granted, but never happened", { split: STORY.answer }],
  ["applied twice", changed("writeRight", { request: "a" })],
  ["differ after entry 8", { stateAgain: state("n2", 8) }],
  ["on a sound disk", { last: replica("damaged", MERGED) }],
  ["still has it as a member", { last: replica("removed", MERGED) }],
  ["after destroying it", { last: replica("founded", RIGHT) }],
])("the monitors report: %s", (message, changes) => {
  expect(violationsOf(changes).join("\n")).toContain(message);
});
