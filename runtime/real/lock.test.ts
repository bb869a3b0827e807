import fs from "node:fs";
import os from "node:os";
import { basename, join } from "node:path";
import threads from "node:worker_threads";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import * as blink from "../../systems/blink/node/index.ts";
import * as lsm from "../../systems/lsm/node/index.ts";
import { lock, requireUnlocked } from "./lock.ts";
import { runProgram } from "./run-program.ts";

const THREAD = threads.threadId;
let directory: string;
beforeEach(() => {
  directory = fs.realpathSync(fs.mkdtempSync(join(os.tmpdir(), "seedbed-lock-")));
  vi.useFakeTimers({ toFake: ["setTimeout", "setInterval", "clearInterval", "Date"] });
});
afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
  Object.assign(threads, { threadId: THREAD });
  fs.rmSync(directory, { recursive: true });
});

const locks = (): string[] => fs.readdirSync(directory).filter((name) => name.startsWith("lock."));

function plant(name: string): string {
  const file = join(directory, name);
  fs.writeFileSync(file, "");
  fs.utimesSync(file, 1, 1);
  return file;
}

/** What a start has found after this time. */
async function lookFor(ms: number, look = requireUnlocked): Promise<string> {
  let outcome = "waiting";
  look(directory).then(
    () => (outcome = "free"),
    (error) => (outcome = error.message),
  );
  await vi.advanceTimersByTimeAsync(ms);
  return outcome;
}

function hideProc(): void {
  const read = fs.readFileSync;
  vi.spyOn(fs, "readFileSync").mockImplementation((file, options) =>
    read(String(file).startsWith("/proc/") ? join(directory, "absent") : file, options),
  );
}

describe("the lock of another container", () => {
  it("holds while it is touched, however far behind its clock is", async () => {
    const file = plant("lock.1.elsewhere.5");
    setTimeout(() => fs.utimesSync(file, 2, 2), 4_500);
    expect(await lookFor(5_000)).toMatch(/in use by process 1 of another container/);
  });

  it("is stale only after 5 s of watching, and holds again with a late touch", async () => {
    const file = plant("lock.1.elsewhere.5");
    expect([await lookFor(4_900), await lookFor(5_000)]).toEqual(["waiting", "free"]);
    expect(() => lock(directory, [{ file, touchedMs: 500 }])).toThrow("in use");
    lock(directory, [{ file, touchedMs: 1_000 }]).release();
    expect(locks()).toEqual([]);
  });

  it("is never taken from a release that does not touch it", async () => {
    const file = plant("lock.999999999.0.0");
    expect(await lookFor(0)).toContain(`If that process has ended, remove ${file}.`);
  });
});

it.runIf(process.platform === "linux")("has the name by which release 27e29984 recognizes a running process", () => {
  const { release } = lock(directory, []);
  const start = fs.readFileSync("/proc/self/stat", "latin1").split(") ")[1].split(" ")[19];
  const boot = fs.readFileSync("/proc/sys/kernel/random/boot_id", "latin1").slice(0, 8);
  expect(locks()).toEqual([`lock.${process.pid}.${boot}-${fs.statSync("/proc/self/ns/pid").ino}.${start}`]);
  release();
});

describe("without /proc", () => {
  it.each([
    ["a container", () => vi.restoreAllMocks()],
    ["another thread", () => Object.assign(threads, { threadId: THREAD + 1 })],
    ["another copy of the module", () => {}],
  ])("a holder excludes %s", async (_other, become) => {
    vi.resetModules();
    const other = await import("./lock.ts?copy");
    expect(other.lock).not.toBe(lock);
    hideProc();
    const { release } = lock(directory, []);
    become();
    expect(await lookFor(2_500, other.requireUnlocked)).toMatch(/in use/);
    release();
  });

  it("a lock that was left is stale, also if its process id is in use", async () => {
    hideProc();
    const { release } = lock(directory, []);
    const [, , scope] = locks()[0].split(".");
    release();
    for (const pid of [999_999_999, process.pid]) plant(`lock.${pid}.${scope}.1_${THREAD}`);
    expect(await lookFor(0)).toBe("free");
    plant(`lock.${process.ppid}.${scope}.1_0`);
    expect(await lookFor(5_000)).toBe("free");
  });

  it("a running process of release 27e29984 keeps its lock", async () => {
    hideProc();
    const file = plant(`lock.${process.ppid}.0.0`);
    expect(await lookFor(0)).toContain(basename(file));
  });
});

describe("a holder that has lost its lock", () => {
  const removeLock = (): void => fs.unlinkSync(join(directory, locks()[0]));

  it.each([lsm, blink])("writes nothing more to a store, and leaves the next holder's lock", async ({ open }) => {
    vi.useRealTimers();
    const first = await open(directory);
    await first.write([{ key: "a", value: "1" }], { sync: true });
    removeLock();
    const second = await open(directory);
    await second.write([{ key: "b", value: "2" }], { sync: true });
    const lost = { code: "IO_ERROR", message: expect.stringContaining("another process may be using") };
    await expect(first.write([{ key: "b", value: "3" }], { sync: true })).rejects.toMatchObject(lost);
    await expect(first.close()).rejects.toMatchObject(lost);
    await expect(open(directory)).rejects.toMatchObject({ code: "LOCKED" });
    await second.close();
    const third = await open(directory);
    expect(String.fromCharCode(...(await third.get("a"))!, ...(await third.get("b"))!)).toBe("12");
    await third.close();
  });

  it.each(["is idle", "writes", "syncs"])("exits if it is a program that %s", async (what) => {
    const onEnd = vi.fn();
    const { host, ended } = await runProgram(() => {}, { directory, onLog: () => {}, onEnd });
    const file = await host.disk.open("/file", { create: true });
    const settled = vi.fn();
    if (what === "syncs") file.sync().then(settled, settled);
    removeLock();
    if (what === "writes") file.write(0, Uint8Array.of(1)).then(settled, settled);
    if (what === "is idle") await vi.advanceTimersByTimeAsync(1_000);
    expect(await ended).toMatchObject({ kind: "exited", reason: expect.stringContaining("lock") });
    expect([onEnd.mock.calls[0][1], settled.mock.calls, fs.statSync(join(directory, "data/file")).size]).toEqual([
      1,
      [],
      0,
    ]);
  });
});
