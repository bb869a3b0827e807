/** The libraries on real directories that were restored from a backup, or have lost their files. */
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { KeyedReplica, OpReplica, pnCounter, pnCounterAdd, pnCounterValue, Replica } from "../../systems/crdt/index.ts";
import { productionOptions, startMembership } from "../../systems/membership/index.ts";
import { onSinglePort } from "../../systems/kit/single-port.ts";
import { stablePort } from "../../tests/ports.ts";
import { type Host, type HostOptions, openHost, openJournal } from "./index.ts";

const SOON = { timeout: 30_000, interval: 20 };

function place(): string {
  const folder = fs.mkdtempSync(join(tmpdir(), "seedbed-lost-"));
  onTestFinished(() => fs.rmSync(folder, { recursive: true }));
  return folder;
}

async function open(options: HostOptions) {
  const opened = await openHost(options);
  onTestFinished(async () => void (await opened.close()));
  return opened;
}

function replace(directory: string, backup: string): void {
  fs.rmSync(directory, { recursive: true });
  fs.cpSync(backup, directory, { recursive: true });
}

const replicated = (kind) => async (host: Host, peers: string[]) => {
  const replica = await kind.start(host, { type: pnCounter, peers, port: 1, roundUs: 5_000 });
  const key = kind === KeyedReplica ? ["key"] : [];
  return {
    add: (amount: number) => replica.update(...key, (state, actor) => pnCounterAdd(state, actor, amount)),
    value: () => pnCounterValue(replica.state ?? replica.get("key") ?? pnCounter.create()),
  };
};

async function map(host: Host, peers: string[]) {
  const { kv } = await startMembership(host, productionOptions(peers));
  return {
    add: (amount: number) => kv.requestOp("key", null, [{ kind: "increment", field: "n", amount }]),
    value: () => kv.read("key").value.counters.get("n"),
  };
}

test.each([
  ["Replica", replicated(Replica)],
  ["OpReplica", replicated(OpReplica)],
  ["KeyedReplica", replicated(KeyedReplica)],
  ["membership", map],
])("%s keeps the updates of a boot whose directory was restored from a backup", async (_, startCounter) => {
  const folder = place();
  const ports = [await stablePort(), await stablePort()];
  const names = ports.map((port) => `127.0.0.1:${port}`);
  const start = async (i: number) => {
    const directory = join(folder, `${i}`);
    const { host, close } = await open({ directory, resolve: (name) => name, incarnation: 1 });
    const named = onSinglePort(host, { port: ports[i], name: names[i], cluster: "test" });
    return { ...(await startCounter(named, names)), close };
  };
  const peer = await start(0);
  const addInBoot = async (amount: number, total: number) => {
    const node = await start(1);
    await node.add(amount);
    await expect.poll(() => [peer.value(), node.value()], SOON).toEqual([total, total]);
    await node.close();
  };
  await addInBoot(100, 100);
  fs.cpSync(join(folder, "1"), join(folder, "backup"), { recursive: true });
  await addInBoot(20, 120);
  replace(join(folder, "1"), join(folder, "backup"));
  await addInBoot(3, 123);
});

test("the id of a boot grows although the clock is set back", async () => {
  const directory = place();
  const boot = async () => {
    const { host, close } = await open({ directory });
    await close();
    return host.boot.id!;
  };
  const first = await boot();
  const clock = vi.spyOn(Date, "now").mockReturnValue(1_000);
  onTestFinished(() => clock.mockRestore());
  const second = await boot();
  expect([second > first, (await boot()) > second]).toEqual([true, true]);
});

test.each(["data", "data/journal", "data/journal/snapshot-1 data/journal/journal-1"])(
  "a journal is refused after the loss of %s, unless the host accepts that",
  async (lost) => {
    const directory = place();
    const start = async (options = {}) => {
      const { host, close } = await open({ directory, ...options });
      const all: string[] = [];
      try {
        await (await openJournal(host, { apply: (one: string) => all.push(one), snapshot: () => all })).append("a");
        return all;
      } finally {
        await close();
      }
    };
    await start();
    for (const name of lost.split(" ")) fs.rmSync(join(directory, name), { recursive: true });
    await expect(start()).rejects.toThrow(/acceptsDataLoss|skipsDamage/);
    await expect(start({ peers: { other: "127.0.0.1" } })).rejects.toThrow("/journal has lost all its files");
    expect(await start({ acceptsDataLoss: true })).toEqual(["a"]);
    expect(await start()).toEqual(["a", "a"]);
  },
);
