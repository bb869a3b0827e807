import * as path from "node:path";
import { expect, test } from "vitest";
import { call } from "../../systems/supervisor/node/calls.ts";
import { etcdPosition, reseedEtcd } from "../../systems/supervisor/node/etcd-directory.ts";
import { clientOf, serversOf } from "../etcd/served.ts";
import { ETCD, listOf, type Member, type Servers, until } from "../etcd/servers.ts";

async function join(servers: Servers, first: Member): Promise<{ member: Member; ID: string }> {
  const member = await servers.add();
  const added = await clientOf(first.url).call("cluster/member/add", { peerURLs: [member.peerUrl], isLearner: true });
  member.start({ "initial-cluster": listOf([first, member]), "initial-cluster-state": "existing" });
  const { raftIndex } = (await call(first.url, "maintenance/status"))!;
  await until(
    "it is current",
    async () => (await call(member.url, "maintenance/status"))!.raftAppliedIndex >= raftIndex,
  );
  return { member, ID: added.member!.ID };
}

async function reseed(servers: Servers, source: Member): Promise<Member> {
  const seed = await servers.add();
  const index = reseedEtcd(source.directory, seed.directory, seed.peerUrl);
  expect(etcdPosition(seed.directory)).toMatchObject({ index });
  await seed.start().healthy();
  const { members } = (await call(seed.url, "cluster/member/list"))!;
  expect(members).toMatchObject([{ name: seed.name, peerURLs: [seed.peerUrl], isLearner: false }]);
  return seed;
}

const countAt = async ({ url }: Member) => (await call(url, "kv/range", { key: "k", range_end: "l" }))?.count;

test("a seed has the entries above its source's commit index", async () => {
  const servers = serversOf(ETCD);
  const [first] = await servers.found(1, { "election-timeout": 3_000 });
  const { member, ID } = await join(servers, first!);
  await until("it is promoted", async () => (await call(first!.url, "cluster/member/promote", { ID })) !== null);
  await clientOf(first!.url).call("kv/put", { key: "k1" });
  await member.kill();
  const before = etcdPosition(first!.directory)!;
  void call(first!.url, "kv/put", { key: "k2" });
  await until("the leader has logged it", () => etcdPosition(first!.directory)!.index > before.index);
  await first!.kill();
  expect(await countAt(await reseed(servers, first!))).toBe(2);
  expect(etcdPosition(path.join(servers.folder, "absent"))).toBeNull();
});

test("a learner that has installed a snapshot can be a seed", async () => {
  const servers = serversOf(ETCD);
  const [first] = await servers.found(1, { "snapshot-count": 1_000 });
  const client = clientOf(first!.url);
  // etcd keeps 5,000 entries before its snapshot.
  for (let i = 0; i < 65; i++)
    await Promise.all(Array.from({ length: 100 }, (_, j) => client.call("kv/put", { key: `k${i}/${j}` })));
  const { member } = await join(servers, first!);
  await Promise.all([first!.kill(), member.kill()]);
  const seed = await reseed(servers, member);
  expect(await countAt(seed)).toBe(6_500);
  const { member: next, ID } = await join(servers, seed);
  await until("it is promoted", async () => (await call(seed.url, "cluster/member/promote", { ID })) !== null);
  expect(await until("it serves", () => countAt(next))).toBe(6_500);
});
