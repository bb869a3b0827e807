import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import type { Control } from "../../../sim/control.ts";
import type { DiskFaultSpec } from "../../../sim/disk/faults.ts";
import type { Program } from "../../../sim/host.ts";
import { makeBoot } from "../boot.ts";
import { programOf } from "../project/program.ts";
import { guest } from "../guest.ts";
import { internals } from "../internals.ts";
import { simulate } from "../run.fixture.ts";
import { Assets } from "./assets.ts";
import { makeFiles, NOT_SIMULATED } from "./binding.ts";

/** Boots three times, and says how each of the first two boots ends. */
async function threeBoots(control: Control, end: (name: string) => boolean): Promise<void> {
  for (let i = 0; i < 3; i++) {
    await control.run(control.nowUs + 1_000_000);
    if (i === 2) return;
    end("n1");
    control.boot("n1");
  }
}

const ONE = JSON.stringify("boot 1001\n");
const ALL = [ONE, JSON.stringify("boot 1001\nboot 1002\n"), JSON.stringify("boot 1001\nboot 1002\nboot 1003\n")];

test("files outlive a kill", async () => {
  const { lines } = await simulate({ n1: guest("../fixtures/files.js") }, (control) =>
    threeBoots(control, (name) => control.kill(name)),
  );
  expect(lines).toEqual(ALL);
});

test("what was synced outlives power losses, with every seed; without a sync some seed loses it", async () => {
  const boots = async (env: { readonly [name: string]: string }, seed: string): Promise<readonly string[]> => {
    const program = guest("../fixtures/files.js", { env });
    return (
      await simulate({ n1: program }, (control) => threeBoots(control, (name) => control.powerLoss(name)), { seed })
    ).lines;
  };
  const seeds = Array.from({ length: 8 }, (_, i) => String(i));
  const synced = [];
  const unsynced = [];
  for (const seed of seeds) {
    synced.push(await boots({ SYNC: "1" }, seed));
    unsynced.push(await boots({}, seed));
  }
  expect(synced).toEqual(seeds.map(() => ALL));
  expect(unsynced).not.toEqual(seeds.map(() => ALL));
});

test("whole trees are copied and removed as on a real disk", async () => {
  const { lines } = await simulate({ n1: guest("../fixtures/trees.js") }, (control) => control.run(1_000_000));
  expect(lines).toEqual([
    "of of/a of/a/b of/a/b/c of/a/b/c/two of/a/one",
    "changed",
    "ERR_FS_EISDIR ENOENT",
    "false ENOENT no error",
    "ERR_FS_EISDIR",
  ]);
});

test("every function that this Node calls for files is simulated, or listed as one that no guest needs", async () => {
  const missing: string[] = [];
  const program: Program = (host) => {
    const node = internals();
    const guest = programOf(fileURLToPath(new URL("../fixtures/files.js", import.meta.url)));
    const boot = makeBoot(host, {}, node, () => {});
    const { fs } = makeFiles(boot, new Assets(boot, guest), () => "/");
    const real = node.internalBinding("fs");
    for (const name of Object.keys(real)) {
      if (typeof real[name] !== "function" || !/^[a-z]/.test(name)) continue;
      try {
        void Promise.resolve(fs![name]()).catch(() => {});
      } catch (error) {
        if (/cannot run in a simulation/.test((error as Error).message)) missing.push(name);
      }
    }
  };
  await simulate({ n1: program }, (control) => control.run(1));
  expect(missing.filter((name) => !NOT_SIMULATED.includes(name))).toEqual([]);
  expect(missing).toContain("legacyMainResolve");
});

const SEEDS = ["1", "2", "3", "4"];
const THREE_PAGES_FREE: DiskFaultSpec = { kind: "disk-full", freeBytes: 12_288, shrinkBytesPerSecond: 0 };

async function linesOf(argv: string[], script: (control: Control) => Promise<unknown>, seed = "1"): Promise<string> {
  const { lines } = await simulate({ n1: guest("../fixtures/disk-faults.js", { argv }) }, script, { seed });
  return lines.join(", ");
}

const under = (spec: DiskFaultSpec) => (control: Control) => {
  control.host("n1").disk.setFault({ ...spec, fault: { index: 0, kind: spec.kind, effects: 0 } });
  return control.run(500_000);
};

async function acrossPowerLoss(argv: string[]): Promise<string[]> {
  const script = async (control: Control): Promise<void> => {
    await control.run(500_000);
    control.powerLoss("n1");
    control.boot("n1");
    await control.run(1_000_000);
  };
  const results = new Set<string>();
  for (const seed of SEEDS) results.add(await linesOf(argv, script, seed));
  return [...results];
}

test.each([
  ["rs+", "blocking"],
  ["as", "callback"],
  ["O_DSYNC", "vector"],
])("a write with the flag %s (%s) survives a power loss", async (flag, form) => {
  expect(await acrossPowerLoss(["overwrite", flag, form])).toEqual(["3, new"]);
});

test("a write without such a flag can be lost", async () => {
  expect(await acrossPowerLoss(["overwrite", "r+", "blocking"])).toContain("3, ");
});

test.each(["blocking", "callback"])("a synchronous write (%s) reports a failed sync", async (form) => {
  const failing = under({ kind: "disk-failed-sync", perMillion: 1_000_000, times: 1 });
  expect(await linesOf(["overwrite", "rs+", form], failing)).toBe("EIO");
});

test("a copy is complete when every read is short", async () => {
  expect(await linesOf(["copy"], under({ kind: "disk-short-read", perMillion: 1_000_000 }))).toBe("true");
});

test.each(["blocking", "callback", "vector"])(
  "a write (%s) that partly fits is short, and the next fails",
  async (form) => {
    expect(await linesOf(["shortWrite", form], under(THREE_PAGES_FREE))).toBe("12288 12288 ENOSPC 0");
  },
);

test("calls that write a whole file fail when only a part fits", async () => {
  expect(await linesOf(["wholeWrites"], under(THREE_PAGES_FREE))).toBe(`${"ENOSPC, ".repeat(6)}ENOSPC false`);
});

test("the descriptor of a folder follows a rename", async () => {
  expect(await acrossPowerLoss(["renamedFolder"])).toEqual(["kept"]);
});

test("concurrent calls complete in any order, four at a time", async () => {
  const orders = async (options, count: number): Promise<string[]> => {
    const program = guest("../fixtures/concurrent-files.js", { isScript: true, ...options });
    const hosts = Object.fromEntries(Array.from({ length: count }, (_, i) => [`n${i}`, program]));
    return [...new Set((await simulate(hosts, (control) => control.run(50_000))).lines)];
  };
  expect(await orders({ reordersFileCalls: false }, 2)).toEqual(["123456 123456"]);
  expect(await orders({ env: { UV_THREADPOOL_SIZE: "1" } }, 2)).toEqual(["123456 123456"]);
  const reordered = await orders({}, 12);
  for (const line of reordered) expect(line).toMatch(/^([1-4][1-5][1-6]{4}) \1$/);
  expect(new Set(reordered.map((line) => line[0])).size).toBeGreaterThan(2);
});
