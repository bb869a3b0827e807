import * as fs from "node:fs";
import * as net from "node:net";
import * as path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { call } from "../../systems/supervisor/node/calls.ts";
import { etcdProgram, seedbedProgram } from "../../systems/supervisor/node/programs.ts";
import { clientOf } from "../etcd/served.ts";
import { until } from "../etcd/servers.ts";
import { memberPids, Supervised } from "./supervised.fixture.ts";

/** One writer for each endpoint, with a new key for each attempt. */
function startLoad(endpoints: readonly string[]) {
  const acknowledged: number[] = [];
  let attempts = 0;
  let isRunning = true;
  const stop = (): void => {
    isRunning = false;
  };
  onTestFinished(stop);
  for (const client of endpoints.map((url) => clientOf(url))) {
    void (async () => {
      while (isRunning) {
        const number = ++attempts;
        const put = client.call("kv/put", { key: `k${number}` }).then(() => acknowledged.push(number));
        await Promise.race([put.catch(() => sleep(200)), sleep(1_000)]);
        await sleep(20);
      }
    })();
  }
  /** Waits until writes that begin from here on are acknowledged. */
  const progress = async (): Promise<void> => {
    const before = attempts;
    await until("writes succeed", () => acknowledged.filter((number) => number > before).length >= 20);
  };
  return { acknowledged, progress, stop };
}

const keysAt = (url: string) =>
  until("a member answers", async () => (await call(url, "kv/range", { key: "k", range_end: "l" })) ?? false);

test.each([
  ["etcd", ["--etcd=etcd"]],
  ["seedbed serve etcd", []],
])("a cluster of %s survives the loss of one member, and then of two and the supervisor", async (_name, flags) => {
  const supervisor = await Supervised.create("--reseed-timeout=2s", "--member-flag=snapshot-count=200", ...flags);
  const first = await supervisor.start().complete();
  const load = startLoad(first.endpoints);
  await load.progress();

  await supervisor.destroy(first.members[0]!);
  const repaired = await supervisor.complete(first.members[0]!);
  expect([repaired.generation, repaired.members.length]).toEqual([1, 3]);

  await supervisor.kill();
  await load.progress();
  const { header, leader } = (await call(repaired.members[0]!.url, "maintenance/status"))!;
  const ids = await Promise.all(repaired.members.map(({ url }) => call(url, "maintenance/status")));
  const leading = repaired.members[ids.findIndex((status) => status!.header!.member_id === leader)]!;
  const [follower, survivor] = repaired.members.filter((member) => member !== leading);
  await supervisor.destroy(follower!);
  // From here on every quorum includes the survivor, so its log has every acknowledged write.
  await load.progress();
  await supervisor.destroy(leading);
  expect(memberPids(supervisor.folder)).toEqual([survivor!.pid]);

  const reseeded = await supervisor.start().complete(...repaired.members);
  await load.progress();
  load.stop();
  expect([reseeded.generation, reseeded.members.length]).toEqual([2, 3]);
  expect(memberPids(supervisor.folder).sort()).toEqual(reseeded.members.map(({ pid }) => pid).sort());
  const acknowledged = [...load.acknowledged];
  for (const { url } of reseeded.members) {
    const read = await keysAt(url);
    const keys = new Set(read.kvs.map(({ key }) => key));
    expect(acknowledged.filter((number) => !keys.has(`k${number}`))).toEqual([]);
    expect(read.header!.cluster_id).not.toBe(header!.cluster_id);
    const names = await until("all members have published their names", async () => {
      const { members } = (await call(url, "cluster/member/list"))!;
      return members.every(({ name }) => name !== "") && members.map(({ name }) => name);
    });
    expect(names.sort()).toEqual(reseeded.members.map(({ name }) => name).sort());
  }
  const program = flags.length === 0 ? seedbedProgram([], []) : await etcdProgram("etcd", []);
  await until("a member names three voters", async () => {
    const { voters } = await program.localStatusOf(reseeded.members[0]!.url);
    return voters?.length === 3;
  });
  await until("the old data is deleted", () => !fs.existsSync(survivor!.directory));

  expect(await supervisor.kill("SIGTERM")).toBe(0);
  expect(memberPids(supervisor.folder)).toEqual([]);
});

test("members are found again, stopped members keep their data, and damaged data is never replaced", async () => {
  const supervisor = await Supervised.create("--etcd=etcd", "--size=1", "--reseed-timeout=1s");
  const [first] = (await supervisor.start("--keep-members").complete()).members;
  await clientOf(first!.url).call("kv/put", { key: "k", value: "kept" });
  expect(await supervisor.kill("SIGTERM")).toBe(0);
  expect(await supervisor.start().complete()).toMatchObject({ generation: 1, members: [first] });
  expect([await supervisor.kill("SIGINT"), memberPids(supervisor.folder)]).toEqual([0, []]);

  const squatter = net.createServer().listen(Number(new URL(first!.url).port), "127.0.0.1");
  onTestFinished(() => void squatter.close());
  await supervisor.start().status(({ problem }) => problem.includes("already in use"));
  squatter.close();
  const [second] = (await supervisor.complete(first!)).members;
  expect((await keysAt(second!.url)).kvs).toMatchObject([{ value: "kept" }]);
  await until("the old data is deleted", () => !fs.existsSync(first!.directory));

  expect(await supervisor.kill("SIGTERM")).toBe(0);
  const wal = path.join(second!.directory, "member/wal/0000000000000000-0000000000000000.wal");
  const bytes = fs.readFileSync(wal);
  bytes[bytes.indexOf("kept")] ^= 1;
  fs.writeFileSync(wal, bytes);
  supervisor.start();
  await until("it waits", () => supervisor.log.includes("Waits for a survivor with data"));
  expect(supervisor.log).toContain("does not match its checksum");
  expect((await fetch(`http://127.0.0.1:${supervisor.port - 1}/health`)).status).toBe(503);
  expect([fs.readFileSync(wal).equals(bytes), memberPids(supervisor.folder)]).toEqual([true, []]);
});

test("bad flags, taken ports and unusable directories are refused with one message", async () => {
  const supervisor = await Supervised.create();
  const refused = async (code: number, text: string, ...flags: string[]): Promise<void> => {
    expect([await supervisor.start(...flags).exited, supervisor.log]).toEqual([code, expect.stringContaining(text)]);
    expect(supervisor.log.trimEnd()).not.toContain("\n");
  };
  await refused(64, "./absent was not found", "--etcd=./absent");
  await refused(64, "is not etcd", `--etcd=${process.execPath}`);
  await refused(
    64,
    "--member-flag: etcd reports: flag provided but not defined: -typo",
    "--etcd=etcd",
    "--member-flag=typo=1",
  );
  await refused(64, "typo is not a flag", "--member-flag=typo=1");
  await refused(64, "data-dir cannot be set", "--member-flag=data-dir=elsewhere");
  await refused(64, "from 1 to 7", "--size=8");
  const squatter = net.createServer().listen(supervisor.port + 3, "127.0.0.1");
  await refused(69, "already in use").finally(() => squatter.close());
  expect(fs.existsSync(supervisor.directory)).toBe(false);

  const flags = ["--etcd=etcd", "--size=1"];
  await supervisor.start(...flags).complete();
  await supervisor.kill("SIGTERM");
  await refused(64, "was created with --size 1", "--size=1");
  fs.rmSync(path.join(supervisor.directory, "data/supervisor/state"));
  await refused(69, "state is missing", ...flags);
  fs.appendFileSync(path.join(supervisor.directory, "data/local/tasks"), " ");
  await refused(69, "wrong checksum", ...flags);
  fs.rmSync(path.join(supervisor.directory, "data/local/tasks"));
  await refused(69, "data/local/tasks is missing", ...flags);
});
