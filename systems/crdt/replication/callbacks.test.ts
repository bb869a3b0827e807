/** `prepare` and `describe` callbacks that call back into their replica, or throw. */
import { describe, expect, it } from "vitest";
import { withNodeEngine } from "../../../runtime/engine/engine.ts";
import { Control } from "../../../sim/control.ts";
import { gCounter, gCounterIncrement, gCounterValue } from "../types/counters.ts";
import { type OpenStage, runFor, simulate } from "./cluster.fixture.ts";
import { KeyedReplica } from "./keyed-replica.ts";
import { OpReplica } from "./op-replica.ts";
import { Replica } from "./replica.ts";

const openStage: OpenStage = (seed, use) => withNodeEngine({}, (engine) => use(new Control({ seed, engine })));

describe.each([Replica, OpReplica, KeyedReplica].map((kind) => [kind.name, kind]))("%s", (_, kind) => {
  const isKeyed = kind === KeyedReplica;

  /** Runs `write` once on n1, cuts its power, and expects this total on all replicas. */
  function expectTotal(total: number, write: (add) => Promise<void>, describeOp?: (add) => unknown): Promise<void> {
    let hasWritten = false;
    let add: (amount: number, inside?: (state) => unknown) => Promise<unknown>;
    const options = {
      seed: "callbacks",
      faultPerMillion: 0,
      start: (host, peers) =>
        kind.start(host, { type: gCounter, peers, port: 7, roundUs: 20_000, describe: () => describeOp?.(add) }),
      write: async (replica, host) => {
        if (host.name !== "n1" || hasWritten) return;
        hasWritten = true;
        // `inside` runs inside `prepare`, after the operation is computed from the state.
        add = (amount, inside = () => {}) => {
          const prepare = (state, actor) => {
            const operation = gCounterIncrement(state, actor, amount);
            inside(state);
            return operation;
          };
          return isKeyed ? replica.update("key", prepare) : replica.update(prepare);
        };
        await write(add);
      },
    };
    return simulate(openStage, options, async (cluster) => {
      cluster.control.powerLoss("n1");
      cluster.control.boot("n1");
      await runFor(cluster, 1_000_000);
      const states = [...cluster.replicas.values()].map((replica) => (isKeyed ? replica.get("key") : replica.state));
      expect(states.map(gCounterValue)).toEqual([total, total, total]);
    });
  }

  it("applies the updates that prepare makes after its own", async () => {
    const sequences = [];
    let seen = 0;
    await expectTotal(1_111, async (add) => {
      const nested = [];
      const outer = add(1, (state) => {
        nested.push(add(10, () => nested.push(add(100))));
        seen = gCounterValue(state);
      });
      await outer;
      for (const { sequence } of await Promise.all([outer, ...nested, add(1_000)])) sequences.push(sequence);
    });
    expect([seen, sequences]).toEqual([0, [1, 2, 3, 4]]);
  });

  it("keeps the nested update of a prepare that throws", () =>
    expectTotal(110, async (add) => {
      const outer = add(1, () => {
        void add(10);
        throw new Error("thrown");
      });
      await outer.catch(() => add(100));
    }));

  it("keeps an update that describe makes", () => {
    let calls = 0;
    return expectTotal(
      11,
      (add) => add(1),
      (add) => void (calls++ === 0 && add(10)),
    );
  });

  it("stores an update whose describe throws", () =>
    expectTotal(
      11,
      (add) => add(1).then(() => add(10)),
      () => {
        throw new Error("thrown");
      },
    ));
});
