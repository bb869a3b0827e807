import { expect, test } from "vitest";
import { withNodeEngine } from "../../../runtime/engine/engine.ts";
import { Control } from "../../../sim/control.ts";
import { EtcdClient } from "../client.ts";
import type { Method, RequestOf, ResponseOf } from "../handler.ts";
import { etcdMember } from "./member.ts";
import { productionSettings } from "./settings.ts";

const NAMES = ["n1", "n2", "n3", "n4"];
const PRODUCTION = productionSettings();
const settings = { ...PRODUCTION, raft: { ...PRODUCTION.raft, snapshotThresholdBytes: 50_000 } };

type Script = {
  readonly control: Control;
  /** A host listens there from its next boot on. */
  readonly peerPorts: Map<string, number>;
  call<M extends Method>(at: number, method: M, fields?: Partial<RequestOf<M>>): Promise<ResponseOf<M>>;
  sleep(us: number): Promise<void>;
};

/** n1 to n3 found the cluster, and know nothing of n4. */
async function withCluster(script: (script: Script) => Promise<void>): Promise<void> {
  await withNodeEngine({}, async (engine) => {
    const control = new Control({ seed: "open", engine });
    const peerPorts = new Map(NAMES.map((name) => [name, 2380]));
    for (const name of NAMES) {
      const isJoining = name === "n4";
      const initialCluster = NAMES.slice(0, isJoining ? 4 : 3).map((each) => ({
        name: each,
        peerURLs: [`http://${each}:2380`],
      }));
      const options = { name, initialCluster, isJoining, settings, clientPort: 2379, clientURLs: [] };
      control.addHost({
        name,
        isSupervised: false,
        program: (host) => etcdMember({ ...options, peerPort: peerPorts.get(name)! })(host),
      });
    }
    let isDone = false;
    control.addHost({
      name: "client",
      isSupervised: false,
      program: async (host) => {
        const servers = NAMES.map((name, i) => ({ id: i + 1, address: { host: name, port: 2379 } }));
        const timing = { attemptTimeoutUs: 8_000_000, requestTimeoutUs: 15_000_000, backoffUsMax: 100_000 };
        const client = new EtcdClient(host, { servers, settings: timing });
        const call: Script["call"] = async (at, method, fields = {}) => {
          const outcome = await client.call(method, fields, at - 1);
          if (outcome.kind !== "answered") throw new Error(`${method}: ${JSON.stringify(outcome)}`);
          return outcome.response;
        };
        await script({ control, peerPorts, call, sleep: (us) => host.timers.sleep(us) });
        isDone = true;
      },
    });
    for (const name of ["n1", "n2", "n3", "client"]) control.boot(name, true);
    for (let i = 0; i < 60 && !isDone; i++) await control.run(control.nowUs + 1_000_000);
    expect(control.world.properties.uncaught).toEqual([]);
    expect(isDone).toBe(true);
  });
}

test("every member answers writes and renewals without waiting for a heartbeat", () =>
  withCluster(async ({ control, call }) => {
    const { ID } = await call(1, "lease/grant", { TTL: 60 });
    for (const at of [1, 2, 3, 1, 2, 3]) {
      await call(at, "kv/range", { key: "k" });
      const startUs = control.nowUs;
      await call(at, "kv/put", { key: "k" });
      expect(control.nowUs - startUs).toBeLessThan(settings.raft.heartbeatUs / 3);
      expect(await call(at, "lease/keepalive", { ID })).toMatchObject({ TTL: 60, header: { member_id: `${at}` } });
    }
  }));

test("a few large entries cause a snapshot", () =>
  withCluster(async ({ control, call }) => {
    for (let i = 0; i < 4; i++) await call(1, "kv/put", { key: "k", value: "x".repeat(20_000) });
    await call(1, "kv/put", { key: "k" });
    expect(control.world.properties.marks.get("raft.snapshot-taken")).toBe(3);
  }));

test("a member that was down follows a leader whose addition and move it has missed", () =>
  withCluster(async ({ control, peerPorts, call, sleep }) => {
    await call(1, "kv/put", { key: "k", value: "before" });
    control.kill("n1");
    await call(2, "kv/range", { key: "k" });
    const { ID } = (await call(2, "cluster/member/add", { peerURLs: ["http://n4:2380"] })).member!;
    control.boot("n4");
    while ((await call(4, "maintenance/status")).isLearner || (await call(4, "kv/range", { key: "k" })).count === 0)
      await sleep(100_000);
    await sleep(1_000_000);
    await call(3, "cluster/member/update", { ID, peerURLs: ["http://n4:2390"] });
    peerPorts.set("n4", 2390);
    control.kill("n4");
    control.boot("n4");
    await call(4, "kv/range", { key: "k" });
    await call(4, "kv/put", { key: "k", value: "after" });
    await call(Number((await call(4, "maintenance/status")).leader), "maintenance/transfer-leadership", {
      targetID: ID,
    });
    control.boot("n1");
    expect((await call(1, "kv/range", { key: "k" })).kvs[0]?.value).toBe("after");
    expect((await call(1, "maintenance/status")).leader).toBe(ID);

    const { members } = await call(1, "cluster/member/remove", { ID });
    expect(members.map(({ name }) => name)).toEqual(["n1", "n2", "n3"]);
    await sleep(2_000_000);
    expect(control.stateOf("n4")).toBe("down");
  }));
