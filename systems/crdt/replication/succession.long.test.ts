/** A restarted replica gets the unspent rights of its earlier boots, and never those that they have spent. */
import { describe, expect, it, vi } from "vitest";
import { withNodeEngine } from "../../../runtime/engine/engine.ts";
import { Control } from "../../../sim/control.ts";
import type { Host } from "../../../sim/host.ts";
import { Random } from "../../../sim/random.ts";
import { sweep } from "../../../tests/sweep.ts";
import { makeFolder, replaceFile } from "../../kit/files.ts";
import { Journal } from "../../kit/journal.ts";
import * as crdt from "../index.ts";
import { NAMES, type OpenStage, runFor, simulate } from "./cluster.fixture.ts";
import { Deltas } from "./deltas.ts";
import { encodeRecord, JOURNAL } from "./record.ts";

const openStage: OpenStage = (seed, use) =>
  withNodeEngine({}, (engine) => use(new Control({ seed, engine, supervisorDelayUs: 50_000 })));
const OPTIONS = { type: crdt.boundedCounter, port: 7, roundUs: 20_000 };

const single = (kind) => async (host, peers) => {
  const replica = await kind.start(host, { ...OPTIONS, peers });
  return { replica, update: (prepare) => replica.update(prepare), state: () => replica.state };
};
const MODES = {
  deltas: single(crdt.Replica),
  operations: single(crdt.OpReplica),
  keyed: async (host, peers) => {
    const replica = await crdt.KeyedReplica.start(host, { ...OPTIONS, peers });
    const state = () => replica.get("stock") ?? crdt.boundedCounter.create();
    return { replica, update: (prepare) => replica.update("stock", prepare), state };
  },
};

const add = (amount) => (state, actor) => crdt.boundedCounterIncrement(state, actor, amount);
const spend = (amount) => (state, actor) => crdt.boundedCounterDecrement(state, actor, amount);
const spendAll = (state, actor) =>
  crdt.rightsOf(state, actor) > 0 ? spend(crdt.rightsOf(state, actor))(state, actor) : null;

/** Runs `script` with helpers for a cluster whose disks can be restored from backups. */
async function withCluster({ mode, seed = "1", write, isAlone = false }, script) {
  const restores = new Map();
  const start = async (host: Host, peers) => {
    await makeFolder(host, "/crdt");
    for (const { path, bytes } of restores.get(host.name) ?? [])
      await replaceFile(host, { folder: "/crdt", name: path.slice("/crdt/".length) }, bytes);
    restores.delete(host.name);
    return await mode(host, isAlone ? [] : peers);
  };
  const calls = new Map();
  const tick = async (node, host: Host) => {
    const call = calls.get(host.name);
    calls.delete(host.name);
    await (call ?? write)?.(node, host);
  };
  await simulate(openStage, { seed, faultPerMillion: 20_000, start, write: tick }, async (cluster) => {
    const { control, replicas } = cluster;
    const restart = async (name, backup) => {
      const before = replicas.get(name);
      if (backup === undefined) control.powerLoss(name);
      else {
        control.wipe(name);
        restores.set(name, backup);
      }
      control.boot(name);
      while (replicas.get(name) === before) await runFor(cluster, 1_000);
    };
    await script({
      cluster,
      restart,
      backUp: (name) => control.durableView(name).map(({ path, bytes }) => ({ path, bytes: bytes.slice() })),
      cut: (a, b, isCut) => {
        for (const [from, to] of [
          [a, b],
          [b, a],
        ])
          control.network.setLink(from, to, { lossPerMillion: isCut ? 1e6 : 0 });
      },
      values: () => NAMES.map((name) => crdt.boundedCounterValue(replicas.get(name).state())),
      /** Makes an update, and returns "done" or the code of its error a second later. */
      call: async (name, prepare) => {
        let outcome = "waiting";
        const settle = (result) => void (outcome = result);
        calls.set(name, ({ update }) =>
          update(prepare).then(
            () => settle("done"),
            (error) => settle(error.code),
          ),
        );
        await runFor(cluster, 1_000_000);
        return outcome;
      },
    });
  });
}

describe.each(Object.entries(MODES))("a bounded counter (%s)", (_name, mode) => {
  it.each([true, false])("spends the rights of earlier boots right after a start (alone: %s)", (isAlone) =>
    withCluster({ mode, isAlone }, async ({ call, restart, values }) => {
      await call("n1", add(10));
      for (let boot = 0; boot < 2; boot++) {
        await restart("n1");
        expect(await call("n1", spend(4))).toBe("done");
      }
      expect(await call("n1", spend(3))).toBe("insufficient-rights");
      expect(values()).toEqual(isAlone ? [2, 0, 0] : [2, 2, 2]);
    }),
  );

  it("does not spend again what only an unreachable peer knows to be spent", () =>
    withCluster({ mode }, async ({ call, restart, values, backUp, cut }) => {
      await call("n1", add(10));
      const backup = backUp("n1");
      for (const name of ["n1", "n3"]) cut("n2", name, true);
      await call("n1", spend(7));
      for (const name of ["n1", "n2"]) cut("n3", name, true);
      cut("n1", "n2", false);
      await restart("n1", backup);
      expect(await call("n1", spend(1))).toBe("insufficient-rights");
      expect(values()).toEqual([10, 10, 3]);
      for (const name of ["n1", "n2"]) cut("n3", name, false);
      await call("n1", () => null);
      expect(await call("n1", spendAll)).toBe("done");
      expect(values()).toEqual([0, 0, 0]);
    }));

  it("gets the rights that a peer transfers to an ended boot", () =>
    withCluster({ mode }, async ({ call, restart, values, cluster }) => {
      const to = cluster.replicas.get("n1").replica.actor;
      await call("n2", add(5));
      await restart("n1");
      await call("n2", (state, from) => crdt.boundedCounterTransfer(state, { from, to }, 5));
      expect(await call("n1", spend(5))).toBe("done");
      expect(values()).toEqual([0, 0, 0]);
    }));

  it.each(Array.from({ length: sweep(3, 60) }, (_, i) => `${i + 1}`))(
    "stays at or above 0 under restores and partitions, and loses no right (seed %s)",
    (seed) => {
      let isWriting = true;
      const write = ({ update }, host) =>
        update((state, actor) => {
          if (!isWriting) return null;
          expect(crdt.boundedCounterValue(state)).toBeGreaterThanOrEqual(0);
          const amount = host.random.between(1, 9);
          return (amount <= crdt.rightsOf(state, actor) && host.random.below(4) > 0 ? spend : add)(amount)(
            state,
            actor,
          );
        });
      return withCluster({ mode, seed, write }, async ({ cluster, call, restart, values, backUp, cut }) => {
        const random = new Random(seed, "faults");
        for (let i = 0; i < 8; i++) {
          const name = random.pick(NAMES);
          const other = random.pick(NAMES.filter((each) => each !== name));
          const backup = backUp(name);
          cut(name, other, true);
          await runFor(cluster, random.between(10_000, 100_000));
          await restart(name, random.pick([undefined, backup, []]));
          await runFor(cluster, random.between(0, 200_000));
          cut(name, other, false);
          await runFor(cluster, random.between(0, 300_000));
        }
        isWriting = false;
        await runFor(cluster, 2_000_000);
        for (const name of NAMES) await call(name, spendAll);
        expect(values()).toEqual([0, 0, 0]);
        expect(NAMES.map((name) => cluster.replicas.get(name).replica.refusedCount)).toEqual([0, 0, 0]);
      });
    },
  );
});

it("converges if a boot loses its disk before the peers have the updates that it would take over", () =>
  withCluster({ mode: MODES.deltas }, async ({ call, restart, values, cut, cluster }) => {
    // The peers get unequal parts of the first boot's updates, and only its own disk has the last one.
    await call("n1", add(5));
    for (const name of ["n1", "n3"]) cut("n2", name, true);
    await call("n1", spend(3));
    cut("n1", "n3", true);
    await call("n1", add(3));
    // While the digests are lost, no peer asks for the state that has those updates.
    const lostDigests = vi.spyOn(Deltas.prototype, "sendSummary").mockImplementation(() => {});
    await restart("n1");
    for (const name of ["n2", "n3"]) cut("n1", name, false);
    await runFor(cluster, 500_000);
    await restart("n1", []);
    lostDigests.mockRestore();
    cut("n2", "n3", false);
    await runFor(cluster, 2_000_000);
    expect(values()).toEqual([2, 2, 2]);
  }));

it("finds the rights in records, tables and movable lists", () => {
  const items = crdt.movableList(crdt.boundedCounter);
  const type = crdt.crdtRecord({
    items,
    rows: crdt.crdtTable(crdt.textCodec, crdt.boundedCounter),
    text: crdt.fugueText,
  });
  const state = type.create();
  const place = items.insert(state.items, "old", 0);
  const op = add(3)(crdt.boundedCounter.create(), "old");
  crdt.applyValidated(type, state, { field: "items", op: place });
  for (const field of ["items", "rows"])
    crdt.applyValidated(type, state, { field, op: { kind: "update", key: place.key, op } });
  for (const each of type.inherit(state, "new", (actor) => actor === "old")) crdt.applyValidated(type, state, each);
  const counters = [state.items.table, state.rows].map((table) => table.get(place.key).value);
  expect(counters.map((counter) => crdt.rightsOf(counter, "new"))).toEqual([3, 3]);
  expect(crdt.crdtRecord({ text: crdt.fugueText }).inherit).toBeUndefined();
});

describe.each([
  ["deltas", ""],
  ["keyed", "stock"],
])("recovery with %s", (mode, key) => {
  const { type } = OPTIONS;
  const updates = [
    ["n1#1", 1, { kind: "grant", actor: "n1#1", to: "n1#1", total: 5 }],
    ["n1#2", 1, { kind: "grant", actor: "n1#1", to: "n1#2", total: 5 }],
    ["n1#2", 2, { kind: "spend", actor: "n1#2", total: 3 }],
    ["n2#1", 1, { kind: "grant", actor: "n2#1", to: "n2#1", total: 10 }],
  ];
  const records = updates.map(([actor, from, op]) => {
    const bytes = crdt.encodeState(type, type.deltaOf(type.create(), op));
    return encodeRecord({ kind: "delta", key, actor, from, through: from, bytes });
  });

  it.each([
    ["loads a takeover whose rights are stored", records, 12],
    ["skips a takeover whose rights are lost, and what follows from it", records.slice(1), 10],
  ])("%s", (_, stored, value) =>
    openStage("1", async (control) => {
      let state = null;
      const program = async (host: Host) => {
        if (host.boot.incarnation > 1) state = (await MODES[mode](host, ["n2"])).state();
        else await Journal.open(host, { ...JOURNAL, bytesMax: 1000, absorb: () => true, snapshot: () => stored });
      };
      control.addHost({ name: "n1", program });
      for (const untilUs of [1_000_000, 2_000_000]) {
        control.boot("n1");
        await control.run(untilUs);
        control.kill("n1");
      }
      expect([crdt.boundedCounterValue(state), type.validateMerge(state, state)]).toEqual([value, null]);
    }),
  );
});
