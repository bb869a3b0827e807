/** Rolling upgrades of the core's libraries: an earlier release and today's code run in one simulated cluster. */
import * as fs from "node:fs";
import { afterAll, expect, test } from "vitest";
import { cluster, play } from "../../run/script/play.fixture.ts";
import * as crdt from "../../systems/crdt/index.ts";
import * as kv from "../../systems/kv/index.ts";
import { OK, STORE, withStore } from "../../systems/kv/store.fixture.ts";
import { SECOND, withCluster } from "../../systems/membership/cluster.fixture.ts";
import { startMembership } from "../../systems/membership/node.ts";
import { productionOptions } from "../../systems/membership/production.ts";
import { THREE, withHosts } from "../../systems/raft/replica/hosts.fixture.ts";
import { temporaryFolder } from "../cli/seedbed.ts";
import { librariesOf } from "./releases.ts";

const folder = temporaryFolder();
afterAll(() => fs.rmSync(folder, { recursive: true }));

const load = librariesOf("0bfc2dcf", folder);
const RELEASED = {
  raft: await load("raft"),
  membership: await load("membership"),
  crdt: await load("crdt"),
  kv: await load("kv"),
};

const SETUPS = [
  ["connections, no snapshot", {}],
  ["datagrams, snapshots", { transport: "datagrams", snapshotThresholdEntries: 2, snapshotKeepEntries: 0 }],
  ["connections, snapshots of many blocks", { chunkBytes: 16, snapshotThresholdEntries: 2, snapshotKeepEntries: 0 }],
] as const;

test.each(SETUPS)("a group of 0.12.0 on %s is upgraded, rolled back and changed member by member", (_, raft) =>
  withHosts({ raft, canChange: true }, async (hosts) => {
    const start = RELEASED.raft.startReplica;
    let total = 0;
    const write = async (names: readonly string[]): Promise<void> => {
      for (const name of names) {
        const options = { client: "c", sequence: ++total };
        for (const at of new Set([name, ...names]))
          expect(await hosts.on(at, (it) => it.submit(1, options))).toBe(total);
      }
      for (const name of names) expect(await hosts.on(name, (it) => it.read((state) => state.total))).toBe(total);
    };
    await hosts.start(THREE, { members: THREE, start }, true);
    await write(THREE);
    const { group } = hosts.counters.get("n1").status();
    for (const name of ["n1", "n2"]) {
      await hosts.start([name], { members: THREE });
      await write(THREE);
    }
    // The old member must catch up from what upgraded members have written.
    hosts.control.kill("n3");
    await hosts.wait(3);
    for (let round = 0; round < 3; round++) await write(["n1", "n2"]);
    for (const name of ["n3", "n1"]) {
      await hosts.start([name], { members: THREE, start });
      await write(THREE);
    }
    await hosts.start(["n4"], { join: THREE });
    expect(await hosts.on("n1", (it) => it.addMember("n4"))).toBe(undefined);
    for (const name of ["n1", "n3"]) {
      await hosts.start([name], { members: THREE });
      await write([...THREE, "n4"]);
    }
    for (const counter of hosts.counters.values()) expect(counter.status()).toMatchObject({ group, problem: null });
  }),
);

test("a KV store of 0.12.0 is upgraded server by server, with snapshots, and serves clients of both releases", () => {
  const store = { ...STORE, raft: { snapshotThresholdEntries: 2, snapshotKeepEntries: 0 } };
  const upgraded = new Set<string>();
  const written = new Map<string, string>();
  const body = async (run, control) => {
    for (const name of [...store.members, null]) {
      await control.run(control.nowUs + 3 * SECOND);
      // This server misses the writes, so it needs a snapshot. It may come from a server of the other release.
      if (name !== null) control.kill(name);
      for (const { createKvClient } of [RELEASED.kv, kv]) {
        const invoke = (operation) => run((host) => createKvClient(host, store).invoke(operation));
        for (const text of ["a", "\ufeffé", "語😀"]) {
          const [key, value] = [`${text}${written.size}`, text.repeat(1 + 50 * written.size)];
          expect(await invoke({ f: "put", key, value })).toEqual(OK);
          written.set(key, value);
        }
        for (const [key, value] of written) expect(await invoke({ f: "get", key })).toEqual({ type: "ok", value });
      }
      if (name === null) return;
      upgraded.add(name);
      control.boot(name);
    }
  };
  return withStore(store, body, undefined, ({ name }) => (upgraded.has(name) ? kv : RELEASED.kv).kvServer);
});

test("nodes of 0.12.0 and of today exchange tags and a leave", () => {
  const start = (host, options) =>
    (["n1", "n2"].includes(host.name) ? RELEASED.membership : { startMembership }).startMembership(host, {
      ...options,
      tags: { name: host.name },
    });
  return withCluster({ nodes: 4, start }, async (cluster) => {
    expect(await cluster.callAll(["n2", "n4"], ({ leave }) => leave())).toEqual([true, true]);
    await cluster.run(10 * SECOND);
    for (const name of ["n1", "n3"]) {
      const members = cluster.nodes.get(name).members();
      const listed = members.map(({ tags, status }) => `${tags.name} ${status}`);
      expect(listed).toEqual(["n1 alive", "n2 left", "n3 alive", "n4 left"]);
    }
  });
});

async function startCounter(kind: string, host, peers: readonly string[], isOld: boolean) {
  if (kind === "membership") {
    const { kv } = await (isOld ? RELEASED.membership : { startMembership }).startMembership(
      host,
      productionOptions(peers),
    );
    return {
      add: () => kv.requestOp("key", null, [{ kind: "increment", field: "n", amount: 1 }]),
      value: () => kv.read("key").value.counters.get("n"),
    };
  }
  const { pnCounter, pnCounterAdd, pnCounterValue, [kind]: Kind } = isOld ? RELEASED.crdt : crdt;
  const replica = await Kind.start(host, { type: pnCounter, peers, port: 1 });
  const key = kind === "KeyedReplica" ? ["key"] : [];
  return {
    add: () => replica.update(...key, (state, actor) => pnCounterAdd(state, actor, 1), 1),
    value: () => pnCounterValue(replica.state ?? replica.get("key") ?? pnCounter.create()),
  };
}

test.each(["Replica", "OpReplica", "KeyedReplica", "membership"])(
  "%s is upgraded from 0.12.0 node by node, with its files, and with boots that are named by the clock",
  (kind) => {
    const upgraded = new Set<string>();
    const program = (host, { nodes }) => {
      const boot = { ...host.boot, id: 1_800_000_000_000 + host.boot.incarnation };
      return startCounter(kind, { ...host, boot }, nodes, !upgraded.has(host.name));
    };
    return play(cluster(2, program), async (t) => {
      let total = 0;
      for (const restarted of [[], ["n1"], ["n2", "n1"]]) {
        for (const name of restarted) upgraded.add(name);
        for (const name of restarted) t.restart(name);
        for (const name of restarted) expect(await t.on(name, ({ value }) => value())).toBe(total);
        for (const name of ["n1", "n2"]) await t.on(name, ({ add }) => add());
        total += 2;
        await t.until("both have all updates", () => ["n1", "n2"].every((name) => t.peek(name)?.value() === total));
        await t.sleep(SECOND);
      }
    });
  },
);
