import { expect, test } from "vitest";
import { withNodeEngine } from "../../../runtime/engine/engine.ts";
import { Control } from "../../../sim/control.ts";
import type { Host } from "../../../sim/host.ts";
import { concatenate } from "../../kit/bytes.ts";
import type { Method, RequestOf, ResponseOf } from "../handler.ts";
import { METHODS } from "../handler.ts";
import { make } from "../messages.ts";
import { foundingOf, foundingOfLarge } from "../open/founding.ts";
import { readIdentity } from "../open/identity.ts";
import { type RunningMember, startMember } from "../open/member.ts";
import { backUpMember } from "../open/offline-backup.ts";
import { productionSettings } from "../open/settings.ts";
import { imageOfBackup } from "../backup.ts";

const PEERS = [{ name: "solo", peerURLs: ["http://solo:2380"] }];
const TUNING = { heartbeatUs: 10_000, electionTimeoutUs: 50_000, snapshotCount: 8 };
const IN_MEMORY = productionSettings(TUNING);
/** Most snapshots need the journal. */
const ON_DISK = {
  ...productionSettings({ ...TUNING, isOnDisk: true }),
  disk: { batchBytes: 2_000, cacheBytes: 4_096, memtableBytes: 4_096 },
};

type Call = <M extends Method>(method: M, fields?: Partial<RequestOf<M>>) => Promise<ResponseOf<M>>;

async function start(host: Host, settings: typeof IN_MEMORY): Promise<Call> {
  const options = { name: "solo", peerPort: 2380, clientURLs: [], initialCluster: PEERS, settings };
  const member: RunningMember = await startMember(host, options);
  await member.published;
  return (method, fields = {}) => member.gateway.handle(method, make(METHODS[method][0], fields) as never);
}

async function write(call: Call): Promise<void> {
  await call("lease/grant", { ID: "7", TTL: 1_000 });
  for (let i = 0; i < 19; i++) {
    await call("kv/put", { key: `k${i % 7}`, value: "v".repeat(10 * i), lease: i % 3 === 0 ? "7" : "0" });
    if (i === 12) await call("kv/deleterange", { key: "k1", range_end: "k3" });
    if (i === 15) await call("kv/compaction", { revision: 15 });
  }
}

async function contentsOf(call: Call): Promise<unknown> {
  return {
    kvs: (await call("kv/range", { key: "\0", range_end: "\0" })).kvs,
    hashes: [(await call("maintenance/hashkv")).hash, (await call("maintenance/hash")).hash],
    size: (await call("maintenance/status")).dbSize,
    leased: (await call("lease/timetolive", { ID: "7", keys: true })).keys.toSorted(),
  };
}

/** Runs each program in a boot of its own, until it has a result or reaches the step `crashAt` of that boot. */
function withBoots<T>(script: (boot: Boot) => Promise<T>): Promise<T> {
  return withNodeEngine({}, async (engine) => {
    const control = new Control({ seed: "stored", engine });
    let program = async (_host: Host): Promise<void> => undefined;
    control.addHost({ name: "solo", isSupervised: false, program: (host) => program(host) });
    return await script(async (run, { crashAt = -1, crash = "kill" } = {}) => {
      const results: Awaited<ReturnType<typeof run>>[] = [];
      let operations = 0;
      program = async (host) => void results.push(await run(host));
      control.world.hooks.onPoint = (on, name) => {
        if (on === "disk" && /(sync|rename|unlink)(?!.*done)/.test(name) && operations++ === crashAt)
          control.after(0, () => control[crash]("solo"));
      };
      control.boot("solo", true);
      const endUs = control.nowUs + 20_000_000;
      do await control.run(control.nowUs + 20_000);
      while (results.length === 0 && control.stateOf("solo") !== "down" && control.nowUs < endUs);
      control.kill("solo");
      expect(control.world.properties.uncaught).toEqual([]);
      return results[0];
    });
  });
}

type Boot = <T>(
  run: (host: Host) => Promise<T>,
  crashing?: { readonly crashAt?: number; readonly crash?: "kill" | "powerLoss" },
) => Promise<T | undefined>;

test("a store moves to the disk whole, with a crash at any sync, rename or removal", async () => {
  let crashAt = 0;
  for (let isInterrupted = true; isInterrupted; crashAt++) {
    isInterrupted = await withBoots(async (boot) => {
      const before = await boot(async (host) => {
        const call = await start(host, IN_MEMORY);
        await write(call);
        return await contentsOf(call);
      });
      const { backup } = (await boot(backUpMember))!;
      // The second snapshot on disk has a journal.
      const migrate = async (host: Host): Promise<boolean> => {
        const call = await start(host, ON_DISK);
        for (let i = 0; i < 8; i++) await call("maintenance/alarm");
        return true;
      };
      const isDone = await boot(migrate, { crashAt, crash: crashAt % 3 === 0 ? "kill" : "powerLoss" });
      expect(concatenate((await boot(backUpMember))!.backup)).toEqual(concatenate(backup));
      expect(await boot(async (host) => contentsOf(await start(host, ON_DISK)))).toEqual(before);
      expect(await boot(readIdentity)).toMatchObject({ isOnDisk: true });
      return isDone !== true;
    });
  }
  expect(crashAt).toBeGreaterThan(40);
});

test("a compaction of many keys, and a defragmentation, leave the same store on disk as in memory", async () => {
  const [inMemory, onDisk] = [IN_MEMORY, productionSettings({ ...TUNING, isOnDisk: true })].map(
    (settings) => () =>
      withBoots(async (boot) => {
        await boot(async (host) => {
          const call = await start(host, { ...settings, operationsMax: 10_000 });
          await write(call);
          for (const value of ["old", "new"]) {
            for (let part = 0; part < 21; part++) {
              const puts = Array.from({ length: 500 }, (_, i) =>
                make("PutRequest", { key: `many/${part}/${i}`, value }),
              );
              await call("kv/txn", { success: puts.map((request_put) => make("RequestOp", { request_put })) });
            }
          }
          await call("kv/compaction", { revision: (await call("kv/put", { key: "last" })).header!.revision });
          await call("maintenance/defragment");
        });
        return await boot(async (host) => contentsOf(await start(host, settings)));
      }),
  );
  const expected = await inMemory!();
  expect((expected as { kvs: unknown[] }).kvs.length).toBeGreaterThan(10_500);
  expect(await onDisk!()).toEqual(expected);
});

test("founders derive the same cluster from a backup in memory and from a stream", async () => {
  const backup = await withBoots(async (boot) => {
    await boot(async (host) => {
      const call = await start(host, ON_DISK);
      await write(call);
      await call("kv/put", { key: "large", value: "x".repeat(70_000) });
      await call("maintenance/alarm", { action: "ACTIVATE", alarm: "NOSPACE", memberID: "1" });
    });
    return imageOfBackup((await boot(backUpMember))!.backup);
  });
  const small = foundingOf(PEERS, "token", backup);
  const large = await foundingOfLarge(PEERS, "token", async function* () {
    yield* backup;
  });
  const parts: Uint8Array[] = [];
  for await (const part of large.firstImage!) parts.push(part);
  expect([large.cluster, concatenate(parts)]).toEqual([small.cluster, concatenate(small.firstState)]);
});
