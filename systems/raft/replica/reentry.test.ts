/** Callbacks of a replica that call the replica. Each command must still be applied exactly once. */
import { expect, test } from "vitest";
import { type Counter, type Hosts, THREE, withHosts } from "./hosts.fixture.ts";

const CALLS: Record<string, (counter: Counter) => unknown> = {
  submit: (counter) => counter.submit(0),
  read: (counter) => counter.read(({ total }) => total),
  readLocal: (counter) => counter.readLocal(({ total }) => total),
  transferLeadership: (counter) => THREE.map(counter.transferLeadership),
  removeMember: (counter) => counter.removeMember("n5"),
  stop: (counter) => counter.stop(),
};

function totalsOf(hosts: Hosts, names: readonly string[]): number[] {
  return names.map((name) => hosts.counters.get(name)!.readLocal(({ total }) => total));
}

test.each(Object.keys(CALLS))("%s inside apply settles, and the command is applied once", (name) =>
  withHosts({ members: THREE, canChange: true }, async (hosts) => {
    const applied: string[] = [];
    const settled: string[] = [];
    for (const host of THREE) {
      const apply = (state: { total: number }, amount: number): number => {
        if (amount === 0) return state.total;
        applied.push(host);
        state.total += amount;
        const note = (): number => settled.push(host);
        const result = CALLS[name]!(hosts.counters.get(host)!);
        if (result instanceof Promise) result.then(note, note);
        else note();
        return state.total;
      };
      await hosts.start([host], { apply }, true);
    }
    expect(await hosts.add(hosts.leader(), 100)).toBe(100);
    await hosts.wait(6);
    expect([applied.sort(), settled.sort()]).toEqual([THREE, THREE]);
  }),
);

test("a read inside apply sees the whole command, and a submit inside apply takes effect", () =>
  withHosts({}, async (hosts) => {
    const nested: Promise<number>[] = [];
    const apply = (state: { total: number }, amount: number): number => {
      const counter = hosts.counters.get("n1")!;
      if (amount === 100) nested.push(counter.read(({ total }) => total));
      if (amount === 100) nested.push(counter.submit(1));
      return (state.total += amount);
    };
    await hosts.start(["n1"], { members: ["n1"], apply }, true);
    await hosts.add("n1", 100);
    expect(await hosts.on("n1", () => Promise.all(nested))).toEqual([100, 101]);
  }));

test("a chain of queries that each start the next read does not grow the stack", () =>
  withHosts({}, async (hosts) => {
    await hosts.start(["n1"], { members: ["n1"] }, true);
    const chain = (counter: Counter): Promise<number> =>
      new Promise((resolve, reject) => {
        const next = (count: number): void =>
          void counter
            .read(() => (count < 3_000 ? next(count + 1) : count))
            .then((last) => last && resolve(last), reject);
        next(1);
      });
    expect(await hosts.on("n1", chain)).toBe(3_000);
  }));

test("a state codec may call the replica while a snapshot is taken or installed", () =>
  withHosts({ members: THREE, raft: { snapshotThresholdEntries: 5, snapshotKeepEntries: 1 } }, async (hosts) => {
    const reads: Promise<number>[] = [];
    let isArmed = false;
    for (const host of THREE) {
      const callBack = (): void => void (isArmed && reads.push(hosts.counters.get(host)!.read(({ total }) => total)));
      const encode = ({ total }: { total: number }): Uint8Array => {
        callBack();
        return Uint8Array.of(total);
      };
      const decode = (bytes: Uint8Array): { total: number } => {
        callBack();
        return { total: bytes[0]! };
      };
      await hosts.start([host], { stateCodec: { encode, decode } }, true);
    }
    isArmed = true;
    const leader = hosts.leader();
    const lagging = THREE.find((name) => name !== leader)!;
    const heal = hosts.control.network.addRule({ pairs: [[leader, lagging]], props: { block: true }, fault: null });
    await hosts.on(leader, async (counter) => {
      for (let i = 0; i < 30; i++) await counter.submit(1);
    });
    heal();
    await hosts.wait(5);
    expect(totalsOf(hosts, THREE)).toEqual([30, 30, 30]);
    expect(await hosts.on(leader, () => Promise.all(reads))).toContain(30);
  }));
