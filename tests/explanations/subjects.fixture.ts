/** The faulty systems whose failures have golden explanations. */
import * as path from "node:path";
import { pathToFileURL } from "node:url";
import { buildPatched, type LoadedMutant, patchText } from "../../campaign/bugs/mutant.ts";
import { loadScenario } from "../../campaign/catalog.ts";
import { invalidVerdict, validVerdict } from "../../run/checks.ts";
import { execute } from "../../run/execute.ts";
import { type Scenario, scenario } from "../../run/scenario.ts";
import { toolRoot } from "../../runtime/sources/version.ts";
import { BUGS } from "../../scenarios/bugs.ts";
import { redisServer } from "../../servers/index.ts";
import { keyValue, lock, membership, replicas, uniqueIds } from "../../workloads/index.ts";
import { maelstrom } from "../../workloads/maelstrom/index.ts";
import { FAULTY, toy } from "../../workloads/toys.fixture.ts";
import { importNatively } from "../setup/strip-types.mjs";

export type Subject = () => Promise<{ readonly scenario: Scenario; readonly execute: typeof execute }>;

/** A copy of the sources costs seconds, so these bugs share one. Each stored input reaches only its own bug. */
const PATCHED = "PUB-09 RAFT-2 RAFT-6 PUB-25 RCRDT-4 RCRDT-7 DECL-1 CTX-1 DUR-2 ACK-1 PUB-27 L4LB-8".split(" ");
/** A replica refuses a correct state in which an actor has spent all its rights. */
const REFUSAL = `--- a/systems/crdt/types/bounded-counter.ts
+++ b/systems/crdt/types/bounded-counter.ts
@@
-      if (rights < 0) {
+      if (rights <= 0) {
`;
/** A list encodes a wrong right neighbour, and a keyed replica loads only the first record of each object. */
const STORAGE = `--- a/systems/crdt/lists/origin-encoding.ts
+++ b/systems/crdt/lists/origin-encoding.ts
@@
-  return own !== undefined && own.rightActor === run.rightActor && own.rightCounter === run.rightCounter
+  return own !== undefined && own.rightActor === run.rightActor
--- a/systems/crdt/replication/object-store.ts
+++ b/systems/crdt/replication/object-store.ts
@@
-  if (isGap(record, object.seen) || !mergeStored(type, object.state, record)) return false;
+  if (isGap(record, object.seen) || (!objects.has(record.key) && !mergeStored(type, object.state, record))) return false;
`;
/** The snapshots of a grow-only counter are empty. */
const SNAPSHOT = `--- a/systems/crdt/replication/contents.ts
+++ b/systems/crdt/replication/contents.ts
@@
-    snapshot: () => [encodeRecord(stateRecord(type, state, seen))],
+    snapshot: () => [encodeRecord(stateRecord(type, type.name === "g-counter" ? type.create() : state, seen))],
`;
let patched: Promise<LoadedMutant> | undefined;

async function loadPatched(): Promise<LoadedMutant> {
  const patch = BUGS.flatMap((bug) => (PATCHED.includes(bug.id) ? patchText(bug) : [])).join("");
  const { folder } = buildPatched(
    "explanations",
    patch + REFUSAL + STORAGE + SNAPSHOT,
    path.join(toolRoot(), ".seedbed", "mutants"),
  );
  const load = (file: string) => importNatively(pathToFileURL(path.join(folder, file)).href);
  return { ...(await load("run/execute.ts")), ...(await load("campaign/catalog.ts")) };
}

export const catalogued = (id: string): Subject => onPatched(BUGS.find((bug) => bug.id === id)!.scenario);

export function onPatched(name: string): Subject {
  return async () => {
    const { execute, loadScenario } = await (patched ??= loadPatched());
    return { execute, scenario: await loadScenario({ name, file: null }) };
  };
}

function unpatched(load: () => Scenario | Promise<Scenario>): Subject {
  return async () => ({ scenario: await load(), execute });
}

export const lesson = (name: string): Subject => unpatched(() => loadScenario({ name, file: null }));

export const faultyToy = (workload: string, bug: string): Subject =>
  unpatched(() => toy(workload, FAULTY.find((each) => each[0] === workload && each[1] === bug)![2]));

export const maelstromExample = (workload: "broadcast" | "g-counter", file: string, bug: string): Subject =>
  unpatched(() =>
    maelstrom({
      workload,
      node: { file: `../../examples/maelstrom/${file}`, argv: [bug] },
      nodes: 3,
      rate: 10,
      timeLimitUs: 4_000_000,
      nemesis: ["partition"],
    }),
  );

const onRedis = { servers: { db: redisServer }, participants: 2 };

export const tickets: Subject = unpatched(() => uniqueIds({ ...onRedis, participant: "./fixtures/tickets.cjs" }));
export const sweeper: Subject = unpatched(() => uniqueIds({ ...onRedis, participant: "./fixtures/sweeper.cjs" }));
export const mutex: Subject = unpatched(() =>
  lock({ ...onRedis, participant: "./fixtures/mutex.cjs", overlapUs: 100_000, guarantee: "lease" }),
);
export const relay: Subject = unpatched(() =>
  replicas({ server: "./fixtures/relay.cjs", participant: "./fixtures/device.cjs", participants: 2 }),
);

export const primary: Subject = unpatched(() =>
  keyValue({ server: "./fixtures/primary.mjs", servers: 2, participant: "./fixtures/primary.mjs", participants: 1 }),
);

const embedded = { participants: 1, faults: { participants: ["kill", "power-loss"] } } as const;

export const snapshot: Subject = unpatched(() => keyValue({ ...embedded, participant: "./fixtures/snapshot.cjs" }));
export const journal: Subject = unpatched(async () => {
  const { journal: participant } = await importNatively(new URL("fixtures/journal.mjs", import.meta.url).href);
  return keyValue({ ...embedded, participant });
});
export const forgetful: Subject = unpatched(() =>
  keyValue({ server: "./fixtures/forgetful.cjs", participant: "./fixtures/forgetful.cjs", participants: 1 }),
);
export const greeter: Subject = unpatched(() =>
  membership({ participant: "./fixtures/greeter.cjs", participants: 2, withinUs: 2_000_000 }),
);

/** A user's check of the last reads. It is also false on a part of a history, in which they are not the last. */
export const cache: Subject = unpatched(() => {
  const keys = ["a", "b"];
  const servers = { db: redisServer, bus: redisServer };
  return scenario({
    ...keyValue({ servers, participant: "./fixtures/cache.cjs", participants: 2 }),
    livenessOperations: () => [],
    finalOperations: () =>
      [0, 1].flatMap((process) => keys.map((key) => ({ process, afterUs: 1_000_000, f: "read", key, value: null }))),
    checks: [
      {
        name: "eventual",
        check: ({ history }) => {
          for (const key of keys) {
            const reads = history.filter((each) => each.type === "ok" && each.f === "read" && each.key === key);
            const last = [...new Map(reads.map(({ process, value }) => [process % 2, value])).values()];
            const text = `A stale value stays: "${key}" is ${JSON.stringify(last)}.`;
            if (new Set(last).size > 1) return invalidVerdict("eventual", 1, [text], []);
          }
          return validVerdict("eventual", 1);
        },
      },
    ],
  });
});
