/** `serve ranges` as real processes. SEEDBED_RANGES_KILLS sets the number of kills in the bank test. */
import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { expect, inject, onTestFinished, test } from "vitest";
import { Random } from "../../sim/random.ts";
import { connect, PREFIXES, RangesError, wholeKey } from "../../systems/ranges/node/index.ts";
import { Bank } from "./bank.fixture.ts";
import { Node, namesOf, runServe, SOON, temporaryFolder } from "./servers.fixture.ts";
import { stablePort } from "../ports.ts";
import { LONG_TIMEOUT_MS } from "../timeout.ts";

const KILLS = Number(process.env["SEEDBED_RANGES_KILLS"] ?? 8);

/** The first node founds the cluster. Resolves once every range has three replicas. */
async function startCluster(count: number, flags: readonly string[]) {
  const nodes = await Node.plan("ranges", count);
  await nodes[0].start(flags);
  await Promise.all(nodes.slice(1).map((node) => node.start([...flags, `--join=${nodes[0].name}`])));
  const store = await connect(namesOf(nodes), { timeoutUs: 20_000_000 });
  onTestFinished(() => store.close());
  await expect.poll(async () => (await store.admin.nodes()).length, SOON).toBe(count);
  await expect.poll(() => hasThreeVoters(nodes[0]), SOON).toBe(true);
  return { nodes, store };
}

const hasThreeVoters = async (node: Node) =>
  (await node.get("/ranges")).ranges?.every(({ voters }) => voters?.length === 3);

const isReplicated = ({ members }) => members.length === 3;

const ignoreRangesError = (error: unknown): void => {
  if (!(error instanceof RangesError)) throw error;
};

test(`a bank on five nodes keeps its total through ${KILLS} kills, while ranges split and move`, {
  timeout: LONG_TIMEOUT_MS + 20_000 * KILLS,
}, async () => {
  const { nodes, store } = await startCluster(5, ["--split-bytes=16384"]);
  const bank = await Bank.open(store.transactions);
  const random = new Random("bank", "operator");
  const seen = { ranges: new Map<number, string>(), moves: 0 };
  // The store also splits and moves by itself, which would hide that it ignores the operator.
  const granted = new Set<string>();
  let isRunning = true;
  const operate = async (): Promise<void> => {
    const key = wholeKey(PREFIXES.transactions, random.pick(bank.accounts));
    const ranges = await store.admin.ranges();
    for (const range of ranges.filter(isReplicated)) {
      const place = range.members
        .map(({ node }) => node)
        .sort()
        .join();
      if ((seen.ranges.get(range.id) ?? place) !== place) seen.moves++;
      seen.ranges.set(range.id, place);
    }
    const holders = ranges.findLast(({ start }) => start <= key)!.members.map(({ node }) => node);
    const others = namesOf(nodes).filter((name) => !holders.includes(name));
    if (others.length === 0 || random.chance(400_000)) {
      if (await store.admin.split(key)) granted.add("split");
    } else if (await store.admin.move(key, random.pick(holders), random.pick(others))) granted.add("move");
  };
  const operator = (async () => {
    for (; isRunning; await sleep(500)) await operate().catch(ignoreRangesError);
  })();
  const clients = [0, 1, 2, 3].map((client) => bank.work(client, () => isRunning));
  const working = Promise.all([operator, ...clients]);
  working.catch(() => {});
  try {
    const victims = new Random("bank", "victims");
    for (let kill = 0; kill < KILLS; kill++) {
      // Transfers commit between any two kills.
      const before = bank.transferCount;
      await Promise.race([working, expect.poll(() => bank.transferCount, SOON).toBeGreaterThan(before + 5)]);
      const node = victims.pick(nodes);
      await node.stop("SIGKILL");
      await sleep(victims.below(1_000));
      await node.start();
    }
    await expect.poll(() => [...granted].sort(), SOON).toEqual(["move", "split"]);
    await expect.poll(() => seen.ranges.size > 4 && seen.moves > 0, SOON).toBe(true);
  } finally {
    isRunning = false;
  }
  await working;
  await bank.verify();
  for (const { running } of nodes) expect(running.child.exitCode, running.stderr()).toBe(null);
  expect(seen.ranges.size).toBeGreaterThan(4);
  expect(seen.moves).toBeGreaterThan(0);

  const file = path.join(temporaryFolder(), "history.jsonl");
  fs.writeFileSync(file, bank.history.map((event) => `${JSON.stringify(event)}\n`).join(""));
  const words = ["check", file, "--model", "bank", "--option", `total-amount=${bank.total}`];
  const verdict = execFileSync(process.execPath, [inject("compiledMain")!, ...words], { encoding: "utf8" });
  console.log(`${bank.transferCount} transfers, ${seen.ranges.size} ranges, ${seen.moves} moves\n${verdict}`);
});

test("the founder can leave, and a node that has lost its directory joins again", async () => {
  const { nodes, store } = await startCluster(4, []);
  const [founder, ...others] = nodes;
  const picture = Uint8Array.from({ length: 300_000 }, (_, i) => i % 251);
  await store.objects.put("picture", picture);
  expect(await others[0].ask("PUT", "/leaving/127.0.0.1:1")).toMatchObject({ status: 400 });
  expect(await others[0].ask("PUT", `/leaving/${founder.name}`)).toMatchObject({ status: 200 });
  const state = async () => (await others[0].get("/nodes")).nodes?.find(({ name }) => name === founder.name);
  await expect.poll(state, SOON).toMatchObject({ isLeaving: true, replicas: 0 });
  expect(await founder.stop("SIGTERM")).toBe(0);
  const again = runServe([...founder.words(), "--init"]);
  expect([await again.exited, again.stderr()]).toEqual([64, expect.stringContaining("already belongs to a cluster")]);
  await Promise.all(others.map((node) => node.stop("SIGKILL")));
  await Promise.all(others.map((node) => node.start()));
  expect(Buffer.compare((await store.objects.get("picture"))!, picture)).toBe(0);
  await expect.poll(() => hasThreeVoters(others[1]), SOON).toBe(true);

  await others[2].stop("SIGKILL");
  fs.rmSync(others[2].directory, { recursive: true });
  const storeOf = async () => (await store.admin.nodes()).find(({ name }) => name === others[2].name)!.store;
  const lost = await storeOf();
  await others[2].start([`--join=${others[0].name}`]);
  const isReplaced = async () =>
    (await store.admin.ranges()).every(({ members }) => members.every((member) => member.store !== lost));
  await expect.poll(isReplaced, SOON).toBe(true);
  await expect.poll(() => hasThreeVoters(others[0]), SOON).toBe(true);
  store.close();
  await expect(store.kv.get("a")).rejects.toThrow(RangesError);
});

test("connect refuses a malformed address, and a cluster that does not answer", async () => {
  for (const bad of ["7400", [], "a:1,"]) await expect(connect(bad)).rejects.toThrow(RangeError);
  await expect(connect(`127.0.0.1:${await stablePort()}`, { timeoutUs: 100_000 })).rejects.toThrow(RangesError);
});
