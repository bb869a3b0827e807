/** A member that may lack acknowledged writes, or whose state may be wrong, serves nothing. */
import { describe, expect, test } from "vitest";
import { readFile, replaceFile } from "../../kit/files.ts";
import { backUpFolder, startReplica } from "../index.ts";
import { discardStorage } from "../storage.ts";
import { COUNTER, type Counter, type Hosts, type Options, THREE, withHosts } from "./hosts.fixture.ts";

const read = (hosts: Hosts, name: string): Promise<unknown> => hosts.on(name, (it) => it.read(({ total }) => total));
const failure = (code: string, text: string): object => ({ code, message: expect.stringContaining(text) });
const UNAVAILABLE = { code: "unavailable" };

async function lead(hosts: Hosts, name: string): Promise<void> {
  await hosts.on(hosts.leader(), (it) => it.transferLeadership(name));
  await hosts.wait(1);
  expect(hosts.leader()).toBe(name);
}

/** Copies the folder of a host. Returns a function that puts the copy back, and leaves the host down. */
async function copyFolder(hosts: Hosts, name: string): Promise<() => Promise<void>> {
  const files = new Map();
  await hosts.on(name, async (_, host) => {
    for (const file of await host.disk.list("/raft")) files.set(file, await readFile(host, `/raft/${file}`));
  });
  const start = async (host) => {
    await discardStorage(host, "/raft");
    for (const [file, bytes] of files) await replaceFile(host, { folder: "/raft", name: file }, bytes);
  };
  return () => hosts.start([name], { start } as never, false, 0.2);
}

describe.each([false, true])("with canChange: %s", (canChange) => {
  const group = { members: THREE, canChange };
  const out = canChange ? "waiting" : "refused";

  test.each([false, true])("a lost disk does not vote again, even with isClusterFirst: %s", (isFirst) =>
    withHosts(group, async (hosts) => {
      await hosts.start(THREE, {}, true, 3);
      await lead(hosts, "n1");
      hosts.control.kill("n3");
      await hosts.add("n1", 7);
      hosts.loseDisk("n2");
      await hosts.start(["n2"], {}, isFirst, 3);
      hosts.control.kill("n1");
      await hosts.start(["n3"], {});
      expect(await read(hosts, "n3")).toMatchObject(UNAVAILABLE);
      await hosts.start(["n1"], {}, false, 4);
      expect([await read(hosts, "n3"), hosts.roleOf("n2")]).toEqual([7, out]);
    }),
  );

  test.each(["n1", "n2"])("an older copy of the folder of %s stays out for good, under the leader n1", (name) =>
    withHosts(group, async (hosts) => {
      await hosts.start(THREE, {}, true);
      await lead(hosts, "n1");
      const putBack = await copyFolder(hosts, name);
      await hosts.add("n1", 7);
      await hosts.wait(1);
      await putBack();
      await hosts.start([name], {});
      const expected = { role: out, problem: expect.stringContaining("older copy") };
      expect(hosts.counters.get(name)!.status()).toMatchObject(expected);
      if (!canChange) await hosts.start(THREE, { canChange: true });
      expect(hosts.counters.get(name)!.status()).toMatchObject({ ...expected, role: "waiting" });
      expect(await hosts.on("n3", (it) => it.replaceMember(name))).toBeUndefined();
      await hosts.start([name], { canChange: true });
      expect(await read(hosts, name)).toBe(7);
    }),
  );

  test("an older copy helps no stale member into office while the former leader remembers it", () =>
    withHosts(group, async (hosts) => {
      await hosts.start(THREE, {}, true);
      await lead(hosts, "n1");
      const putBack = await copyFolder(hosts, "n2");
      hosts.control.kill("n3");
      await hosts.add("n1", 7);
      await putBack();
      await hosts.wait(3);
      hosts.control.network.addRule({ from: ["n1"], to: ["n3"], props: { block: true }, fault: null });
      await hosts.start(["n3", "n2"], {}, false, 3);
      expect([hosts.roleOf("n2"), await read(hosts, "n3")]).toMatchObject([out, UNAVAILABLE]);
    }));
});

describe("over connections, while the peer that remembers is slow to reconnect", () => {
  const group = {
    members: THREE,
    raft: { electionTimeoutUsMin: 90_000, electionTimeoutUsMax: 100_000, heartbeatUs: 20_000 },
  };
  const SEEDS = ["1", "2", "3"];

  test.each([0, 0.3])("an older copy grants no vote, if its log takes %s s to read", async (seconds) => {
    const start: typeof startReplica = (host, options) => {
      const list = (path) => host.timers.sleep(seconds * 1_000_000).then(() => host.disk.list(path));
      return startReplica({ ...host, disk: { ...host.disk, list } }, options);
    };
    const body = async (hosts: Hosts): Promise<void> => {
      await hosts.start(THREE, {}, true, 1);
      await lead(hosts, "n1");
      const putBack = await copyFolder(hosts, "n2");
      cut(hosts, "n1", "n3");
      await hosts.add("n1", 7);
      await hosts.wait(0.1);
      await putBack();
      const { term } = hosts.counters.get("n3")!.status();
      await bringBack(hosts, { start }, false);
      expect([hosts.roleOf("n2"), hosts.counters.get("n3")!.status().term]).toEqual(["refused", term]);
    };
    for (const seed of SEEDS) await withHosts(group, body, seed);
  });

  test("a new disk with isClusterFirst stays out, if only one member remembers the earlier disk", async () => {
    const body = async (hosts: Hosts): Promise<void> => {
      // n3 knows the group, but never learns that n2 has taken part.
      await hosts.start(["n1", "n3"], {}, true, 1);
      await lead(hosts, "n1");
      cut(hosts, "n1", "n3");
      const heal = cut(hosts, "n2", "n3");
      await hosts.start(["n2"], {}, true, 2);
      expect(await hosts.add("n1", 7)).toBe(7);
      hosts.control.kill("n2");
      await hosts.wait(1);
      hosts.loseDisk("n2");
      heal();
      await bringBack(hosts, {}, true);
      expect(hosts.counters.get("n2")!.status().group).toBeNull();
    };
    for (const seed of SEEDS) await withHosts(group, body, seed);
  });

  function cut(hosts: Hosts, a: string, b: string): () => void {
    return hosts.control.network.addRule({ from: [a, b], to: [a, b], props: { block: true }, fault: null });
  }

  /** Starts n2 once the pause between its peers' attempts to connect is long. A restart lets n3 connect at once. */
  async function bringBack(hosts: Hosts, options: Options, isFirst: boolean): Promise<void> {
    hosts.control.kill("n2");
    await hosts.wait(2);
    await hosts.start(["n2"], options, isFirst, 0.02);
    await hosts.start(["n3"], {}, false, 3);
  }
});

const STRICT: Options = {
  apply: (state, amount) => {
    if (amount < 0) throw new RangeError("The amount is negative.");
    return (state.total += amount);
  },
};

test.each([
  ["throws", {}, STRICT, 70],
  ["does not throw", STRICT, {}, 100],
])("a leader that alone %s halts, also after a restart, until it has the code of the others", (_, common, own, total) =>
  withHosts({ members: THREE }, async (hosts) => {
    await hosts.start(["n3"], own, true, 0);
    await hosts.start(["n1", "n2"], common, true);
    await lead(hosts, "n3");
    for (const amount of [100, -30]) await hosts.add("n1", amount);
    await hosts.wait(2);
    expect([hosts.roleOf("n3"), await read(hosts, "n1"), await read(hosts, "n2")]).toEqual(["refused", total, total]);
    await hosts.start(["n3"], own, false, 0.1);
    expect(await read(hosts, "n3")).toMatchObject(failure("unavailable", "differs from that of a quorum"));
    await hosts.start(["n3"], common);
    expect(await read(hosts, "n3")).toBe(total);
  }),
);

test("two members that differ refuse calls until a third decides", () =>
  withHosts({ members: THREE }, async (hosts) => {
    await hosts.start(["n3"], STRICT, true, 0);
    await hosts.start(["n1", "n2"], {}, true);
    hosts.control.kill("n2");
    await hosts.wait(2);
    await hosts.add("n1", -30);
    await hosts.wait(0.2);
    for (const name of ["n1", "n3"]) expect(await read(hosts, name)).toMatchObject(failure("unavailable", "no quorum"));
    await hosts.start(["n2"], {}, false, 4);
    expect([await read(hosts, "n1"), hosts.roleOf("n3")]).toEqual([-30, "refused"]);
  }));

describe("an apply that uses its replica", () => {
  /** `isGuarded` lets `apply` work without the replica. The result of `start` is the replica, or its error. */
  const using = (isGuarded: boolean): Options => ({
    start: async (host, options) => {
      let replica: Counter | undefined;
      const apply = (state, amount) => {
        if (!isGuarded || replica !== undefined) replica!.status();
        return STRICT.apply!(state, amount);
      };
      replica = await startReplica(host, { ...options, apply }).catch((error) => error);
      return replica;
    },
  });
  const backUp = (hosts: Hosts, apply: Options["apply"]): Promise<unknown> =>
    hosts.on("n1", (_, host) => backUpFolder(host, { ...COUNTER, apply }));

  test.each(["stop", "kill"])("is refused at the start after a %s, and loses nothing", (end) =>
    withHosts({ members: ["n1"] }, async (hosts) => {
      await hosts.start(["n1"], using(false), true);
      for (const amount of [-1, 5, 6, 7]) await hosts.add("n1", amount);
      await (end === "stop" ? hosts.on("n1", (it) => it.stop()) : hosts.wait(1));
      await hosts.start(["n1"], using(false));
      expect(hosts.counters.get("n1")).toMatchObject(failure("refused", "replica?."));
      expect(await backUp(hosts, () => JSON.parse("{"))).toMatchObject(failure("refused", "had succeeded"));
      expect(await backUp(hosts, STRICT.apply)).toHaveProperty("bytes");
      await hosts.start(["n1"], using(true));
      expect(await read(hosts, "n1")).toBe(18);
    }),
  );

  test("gets the commands whose outcomes are not stored yet only once it has the replica", () =>
    withHosts(
      { members: ["n1"], raft: { electionTimeoutUsMax: 2_000_000, hasInstantElection: true } },
      async (hosts) => {
        await hosts.start(["n1"], using(false), true, 0.5);
        for (const amount of [5, 6, 7]) await hosts.add("n1", amount);
        await hosts.start(["n1"], using(false));
        expect(await read(hosts, "n1")).toBe(18);
      },
    ));
});
