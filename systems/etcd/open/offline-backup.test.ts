import { expect, test } from "vitest";
import { withNodeEngine } from "../../../runtime/engine/engine.ts";
import { Control } from "../../../sim/control.ts";
import type { Disk, Host } from "../../../sim/host.ts";
import { EtcdClient } from "../client.ts";
import type { Method } from "../handler.ts";
import { etcdMember, type MemberOptions } from "./member.ts";
import { backUpMember, compareLogPositions, readLogPosition } from "./offline-backup.ts";
import { productionSettings } from "./settings.ts";

const NAMES = ["n1", "n2", "n3", "seed"];
const peersOf = (names: readonly string[]) => names.map((name) => ({ name, peerURLs: [`http://${name}:2380`] }));

/** Any change throws, since its function is missing. */
function readOnly(host: Host): Host {
  const open = async (path: string) => {
    const file = await host.disk.open(path);
    return { read: file.read.bind(file), size: file.size.bind(file), close: file.close.bind(file) };
  };
  return { ...host, disk: { open, list: (path: string) => host.disk.list(path) } as Disk };
}

test.each([4, 1_000])("a cluster founded from a survivor has all of its log (snapshots: %i)", (snapshotCount) =>
  withNodeEngine({}, async (engine) => {
    const control = new Control({ seed: "offline", engine });
    const settings = productionSettings({ snapshotCount });
    const programs = new Map<string, (host: Host) => unknown>();
    const start = (name: string, options: Pick<MemberOptions, "initialCluster" | "backup">): void => {
      programs.set(name, etcdMember({ name, settings, peerPort: 2380, clientPort: 2379, clientURLs: [], ...options }));
      control.boot(name, true);
    };
    for (const name of NAMES)
      control.addHost({ name, isSupervised: false, program: async (host) => void (await programs.get(name)!(host)) });
    let isDone = false;
    const program = async (host: Host): Promise<void> => {
      const offline = async <T>(name: string, read: (host: Host) => Promise<T>): Promise<T> => {
        const results: T[] = [];
        programs.set(name, async (own) => results.push(await read(readOnly(own))));
        control.kill(name);
        control.boot(name);
        while (results.length === 0) await host.timers.sleep(100_000);
        return results[0]!;
      };
      const servers = NAMES.map((name, i) => ({ id: i + 1, address: { host: name, port: 2379 } }));
      const timing = { attemptTimeoutUs: 8_000_000, requestTimeoutUs: 8_000_000, backoffUsMax: 100_000 };
      const client = new EtcdClient(host, { servers, settings: timing });
      const call = async (at: number, method: Method, fields = {}) => {
        const outcome = await client.call(method, fields, at - 1);
        return outcome.kind === "answered" ? outcome.response : null;
      };
      expect(await offline("seed", backUpMember)).toBeNull();
      control.kill("seed");
      for (const name of NAMES.slice(0, 3)) start(name, { initialCluster: peersOf(NAMES.slice(0, 3)) });
      await host.timers.sleep(4_000_000);
      const { ID } = await call(1, "lease/grant", { TTL: 60 });
      for (let i = 0; i < 9; i++) await call(1, "kv/put", { key: `k${i}`, lease: ID });
      await call(1, "kv/put", { key: "refused", lease: "5" });
      const { leader, header } = await call(1, "maintenance/status");
      const followers = NAMES.slice(0, 3).filter((name) => name !== `n${leader}`);
      for (const name of followers) control.kill(name);
      void call(Number(leader), "kv/put", { key: "uncommitted" });
      await host.timers.sleep(100_000);

      const saved = (await offline(`n${leader}`, backUpMember))!;
      expect(saved).toMatchObject({ cluster: Number(header.cluster_id), member: Number(leader), revision: 11 });
      expect(saved.commit).toBeLessThan(saved.index);
      expect(compareLogPositions(saved, (await offline(followers[0]!, readLogPosition))!)).toBeGreaterThan(0);

      start("seed", { initialCluster: peersOf(["seed"]), backup: saved.backup });
      await host.timers.sleep(10_000_000);
      const all = await call(4, "kv/range", { key: "\0", range_end: "\0" });
      expect(all).toMatchObject({ count: 10, header: { revision: 11 } });
      expect(all.header.cluster_id).not.toBe(header.cluster_id);
      expect((await call(4, "cluster/member/list")).members).toMatchObject([{ name: "seed" }]);
      await call(4, "lease/revoke", { ID });
      expect((await call(4, "kv/range", { key: "\0", range_end: "\0" })).kvs).toMatchObject([{ key: "uncommitted" }]);
      isDone = true;
    };
    control.addHost({ name: "client", isSupervised: false, program });
    control.boot("client", true);
    for (let i = 0; i < 60 && !isDone; i++) await control.run(control.nowUs + 1_000_000);
    expect(control.world.properties.uncaught).toEqual([]);
    expect(isDone).toBe(true);
  }),
);

test("a later term outranks a longer log", () => {
  expect(compareLogPositions({ term: 3, index: 5 }, { term: 2, index: 9 })).toBeGreaterThan(0);
});
