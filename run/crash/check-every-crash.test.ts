import { describe, expect, test } from "vitest";
import type { Host } from "../../sim/host.ts";
import { type CrashCheck, checkEveryCrash } from "./check-every-crash.ts";

const encode = (text: string) => new TextEncoder().encode(text);

async function read({ disk }: Host, path: string): Promise<string> {
  if (!(await disk.list("/")).includes(path.slice(1))) return "";
  return new TextDecoder().decode(await (await disk.open(path)).read({ offset: 0, length: 10_000 }));
}

async function replace({ disk }: Host, text: string, skipped?: string): Promise<void> {
  const file = await disk.open("/new", { create: true });
  await file.truncate(0);
  await file.write(0, encode(text));
  if (skipped !== "sync") await file.sync();
  await disk.rename("/new", "/value");
  if (skipped !== "syncDir") await disk.syncDir("/");
}

function register(skipped?: string, size = 3): CrashCheck<Host, number> {
  const value = (version: number) => (version === 0 ? "" : `${version}`.repeat(size));
  return {
    program: (host) => host,
    workload: async (host, note) => {
      for (const version of [1, 2]) {
        await replace(host, value(version), skipped);
        note(version);
      }
    },
    verify: async (host, { length }) => {
      if (![value(length), value(length + 1)].includes(await read(host, "/value"))) throw new Error("wrong value");
    },
  };
}

const fates = ({ operations }) => operations.map(({ fate, text }) => `${fate} ${text}`);

test("write, sync, rename and sync hold in every state", async () => {
  const report = await checkEveryCrash(register());
  // For each version: the old value with six contents of /new, and the new value. Also the empty disk.
  expect(report).toMatchObject({ verdict: "held", states: 15, isExhaustive: true, failure: null });
  expect(report.workload).toMatchObject({ crashPoints: 13, crashPointsVisited: 13 });
  expect(report.text).toMatch(/^held: 15 distinct disk states, exhaustive/);
});

test("a missing file sync is shrunk to the lost write", async () => {
  const { verdict, failure, text, isExhaustive } = await checkEveryCrash(register("sync", 40), { sectorBytes: 16 });
  expect([verdict, isExhaustive]).toEqual(["failed", false]);
  expect(fates(failure.crashes[0])).toEqual([
    "kept create /new",
    "partial write /new, 40 bytes at 0",
    "kept rename /new to /value",
  ]);
  expect(text).toMatch(/wrong value.*PARTIAL write \/new/s);
});

test("a missing directory sync loses only the rename", async () => {
  const { failure } = await checkEveryCrash(register("syncDir"));
  expect(fates(failure.crashes[0]).slice(2)).toEqual(["synced sync /new", "lost rename /new to /value", "note 1"]);
});

test("without power losses no sync is needed", async () => {
  const { text } = await checkEveryCrash(register("sync"), { hasPowerLoss: false });
  expect(text).toMatch(/^held: 7 distinct disk states, exhaustive, kills only/);
});

test("beyond the bound it checks a deterministic selection, and says so", async () => {
  const check = (seed: string, checksMax = 150) =>
    checkEveryCrash(register(undefined, 400), { sectorBytes: 16, checksMax, seed });
  const report = await check("a");
  expect(report).toMatchObject({ verdict: "held", isExhaustive: false, workload: { crashPointsVisited: 13 } });
  expect(report.workload.checks).toBeLessThanOrEqual(150);
  expect(report.text).toContain("not exhaustive");
  expect(await check("a")).toEqual(report);
  expect((await check("a", 1)).text).toContain("1 check at 1 of 13 crash points");
  expect((await checkEveryCrash(register("sync", 400), { sectorBytes: 16, checksMax: 150 })).verdict).toBe("failed");
});

describe("crashes during recovery", () => {
  const rewriting = (skipped?: string): CrashCheck<Host, number> => ({
    ...register(),
    program: async (host) => {
      if (host.boot.incarnation > 1) await replace(host, await read(host, "/value"), skipped);
      return host;
    },
  });

  test("find a recovery that is not itself crash-safe", async () => {
    expect(await checkEveryCrash(rewriting())).toMatchObject({ verdict: "held", isExhaustive: true });
    const { failure } = await checkEveryCrash(rewriting("sync"));
    expect(failure.crashes).toHaveLength(2);
    expect(fates(failure.crashes[1])).toEqual(["lost truncate /new to 0", "kept rename /new to /value"]);
    const unchecked = await checkEveryCrash(rewriting("sync"), { recoveryChecksMax: 0 });
    expect(unchecked).toMatchObject({ verdict: "held", isExhaustive: false, workload: { isExhaustive: true } });
  });

  test("are not reported where one crash is enough", async () => {
    const { verify, ...rest } = register("syncDir");
    const { failure } = await checkEveryCrash<Host, number>({
      ...rest,
      verify: async (host, ...others) => {
        await verify(host, ...others);
        await host.disk.open("/lock", { create: true });
      },
    });
    expect(failure.crashes.map(({ kind }) => kind)).toEqual(["power-loss"]);
  });

  test("find a recovery that trusts what a kill left in the cache", async () => {
    const { failure, text } = await checkEveryCrash<Host, string>({
      program: (host) => host,
      workload: (host) => replace(host, "one"),
      verify: async (host, notes, note) => {
        const value = await read(host, "/value");
        if (notes.includes("one") && value !== "one") throw new Error("a value that was served is lost");
        note(value);
      },
    });
    expect(failure.crashes.map(({ kind }) => kind)).toEqual(["kill", "power-loss"]);
    expect(text).toMatch(/LOST +rename .*\n {2}\(killed and restarted\)\n {2}> +one/);
  });
});

test.each<[string, (host: Host) => unknown]>([
  ["waits for something that cannot happen", () => new Promise(() => {})],
  ["fails: intact was violated", (host) => host.always(false, "intact")],
  ["fails: verify returned false", () => false],
  ["fails: Error: late", (host) => new Promise(() => host.spawn("task", () => Promise.reject(new Error("late"))))],
])("a crash state fails if recovery %s", async (reason, misbehave) => {
  const verify = async (host: Host) => ((await read(host, "/new")) === "" ? undefined : misbehave(host));
  expect((await checkEveryCrash({ ...register(), verify })).failure.reason).toContain(reason);
});

test.each<[string, object, object?]>([
  ["writes nothing", { workload: (_host, note) => note(1) }],
  ["never reads the disk", { verify: () => {} }],
  ["Without a crash, the workload fails: Error: no", { workload: () => Promise.reject(new Error("no")) }],
  ["Without a crash, recovery does not finish", { verify: (host) => host.timers.sleep(1e10) }],
  ["writes over 64 MiB", { workload: async ({ disk }) => (await disk.open("/a", { create: true })).truncate(1e12) }],
  ['needs the function "verify"', { verify: undefined }],
  ['no option "states"', {}, { states: 1 }],
  ["checksMax must be", {}, { checksMax: 0 }],
  ["sectorBytes must be", {}, { sectorBytes: 100 }],
])("refuses a check: %s", async (message, changed, options = {}) => {
  const refusal = checkEveryCrash({ ...register(), ...changed }, options);
  await expect(refusal).rejects.toMatchObject({ name: "UsageError", message: expect.stringContaining(message) });
});

test.each<[string, string, (host: Host, notes: readonly number[]) => Promise<unknown>]>([
  ["another file", "unknown", ({ disk }) => disk.open("/typo").catch(() => null)],
  ["nothing of the file that it opens", "unknown", ({ disk }) => disk.open("/value", { create: true })],
  [
    "the file only before the last note",
    "held",
    (host, { length }) => (length < 2 ? read(host, "/value") : host.disk.syncDir("/")),
  ],
])("a verifier that reads %s is %s", async (_, expected, verify) => {
  const { verdict, text } = await checkEveryCrash({ ...register(), verify });
  expect(verdict).toBe(expected);
  expect(text.includes("recovery never reads what the workload wrote (/value, /new)")).toBe(expected === "unknown");
});
