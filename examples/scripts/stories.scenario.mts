import assert from "node:assert/strict";
import { builtIn, cluster, rpc, scripted } from "seedbed";
import { orSet, Replica, textCodec } from "seedbed/crdt";
import { guest } from "seedbed/guests";
import { productionOptions, startMembership } from "seedbed/membership";
import { startReplica } from "seedbed/raft";

const api = rpc<{ boot(): number }>(7000, ["boot"]);
const pair = cluster({ a: (h) => api.client(h, "b"), b: (h) => api.serve(h, { boot: () => h.boot.incarnation }) });
export const links = scripted("links", pair, async (t) => {
  const ask = () => t.on("a", (b) => b.boot());
  const hold = t.hold(({ type }) => type === "boot-reply");
  const answer = ask();
  assert.equal(await Promise.race([answer, t.sleep(500_000)]), undefined);
  hold.release();
  assert.equal(await answer, 1);
  t.restart("b");
  t.fault({ kind: "delay", links: ["a>b"], shape: "constant", meanUs: 200_000 });
  const startUs = t.nowUs;
  assert.equal(await ask(), 2);
  assert.ok(t.nowUs - startUs >= 200_000);
  t.fault({ kind: "partition", shape: "link", links: ["b>a"] });
  await assert.rejects(ask(), { code: "unreachable" });
});

const listeners = cluster(2, (host) => host.net.listen(80, () => ({ onData() {} })));
export const connect = scripted("connect", listeners, async (t) => {
  const dial = () => t.on("n1", (_, host) => host.net.connect({ host: "n2", port: 80 }, () => ({ onData() {} })));
  t.isolate("n2");
  await assert.rejects(dial(), { code: "ETIMEDOUT" });
  t.heal();
  await dial();
});

// This one fails: without syncDir, a power loss can lose the file.
const machine = cluster(1, (host) => host.disk);
export const unsynced = scripted("unsynced", machine, async (t) => {
  await t.on("n1", async (disk) => (await disk.open("/f", { create: true })).writeAndSync(0, Uint8Array.of(1)));
  t.fault({ kind: "power-loss", hosts: ["n1"] })();
  assert.deepEqual(await t.on("n1", (disk) => disk.list("/")), ["f"]);
});

export const stream = scripted("stream", cluster({ web: guest("./stream-server.mjs") }), async (t) => {
  const response = await t.fetch("http://web/");
  assert.match((await response.read()) ?? "", /^t/);
  t.kill("web");
  await assert.rejects(response.text(), /terminated/);
  await assert.rejects(t.fetch("http://web/"), /fetch failed/);
  t.restart("web");
  assert.equal((await t.fetch("http://web/")).status, 200);
});

const list = { initial: (): string[] => [], apply: (all: string[], one: string) => all.push(one) };
const log = cluster(3, (host, { nodes }) => startReplica(host, { members: nodes, port: 1, ...list }));
export const rejoin = scripted("rejoin", log, async (t) => {
  const leader = (not = "") => t.until("a leader", () => t.nodes.find((n) => n !== not && t.peek(n)?.leader() === n));
  const old = await leader();
  t.isolate(old);
  await assert.rejects(t.on(old, (replica) => replica.submit("lost")), { name: "ReplicaError" });
  await t.on(await leader(old), (replica) => replica.submit("kept"));
  t.powerLoss("all");
  t.heal();
  assert.deepEqual(await t.on(old, (replica) => replica.read((all) => all)), ["kept"]);
});

const calm = { settings: { transferEveryUs: 0, sessions: "ample", operationTimeoutUs: 10_000_000 } };
export const failover = scripted("failover", await builtIn("kv"), calm, async (t) => {
  const old = await t.until("a leader", () => t.target("leader")[0]);
  t.isolate(old);
  await t.until("another leader", () => t.target("leader").some((node) => node !== old));
  await t.invoke("c1", { f: "put", key: "city", value: "Oslo" });
  t.heal();
  assert.equal(await t.invoke("c2", { f: "get", key: "city" }), "Oslo");
});

const tags = orSet(textCodec);
const sets = cluster(2, (host, { nodes }) => Replica.start(host, { type: tags, peers: nodes, port: 1 }));
export const addWins = scripted("add-wins", sets, async (t) => {
  await t.on("n1", (replica) => replica.update((state, actor) => tags.add(state.seen, actor, "x"), 1));
  t.isolate("n1");
  await t.on("n1", (replica) => replica.update((state, actor) => tags.add(state.seen, actor, "x")));
  await t.on("n2", (replica) => replica.update((state) => tags.remove(state.store, "x")));
  t.heal();
  await t.sleep(10_000_000);
  for (const node of t.nodes) assert.ok(await t.on(node, ({ state }) => tags.has(state.store, "x")));
});

const members = cluster(3, (host) => startMembership(host, productionOptions(["n1", "n2"])));
export const returns = scripted("returns", members, async (t) => {
  const sees = (is: boolean) => t.until(`reachable: ${is}`, () => t.peek("n1")?.routes.reachable("n3") === is, 120e6);
  await sees(true);
  t.kill("n3");
  await sees(false);
  t.restart("n3");
  await sees(true);
});
