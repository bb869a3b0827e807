import fc from "fast-check";
import { expect, test } from "vitest";
import { type Kernel, PURPOSE } from "../kernel.ts";
import { sweep } from "../../tests/sweep.ts";
import { type Change, ChangeRecorder } from "./changes.ts";
import { CrashStates, type Fates, KEPT, LOST, tearOf } from "./crash-states.ts";
import { applyPowerLoss, partialLengths } from "./durability.ts";
import { readCache } from "./file-data.ts";
import { FileSystem } from "./file-system.ts";
import { type DirectoryNode, eachFile } from "./names.ts";
import { mixOrdinal } from "./paths.ts";
import { type DiskImage, Replay } from "./replay.ts";
import { systemCallsOf } from "./system-calls.ts";
import { DiskRig } from "../../tests/conformance/disk-rig.ts";
import { type Disk, DiskError } from "../host.ts";

const SECTOR = 16;
const STATES_MAX = 400;
const RUNS = Number(process.env["SEEDBED_PROPERTY_RUNS"] ?? sweep(20, 40));

const file = fc.constantFrom("/a", "/a", "/b", "/d/a");
const directory = fc.constantFrom("/d", "/e", "/d/e");
const step = fc.oneof(
  { weight: 4, arbitrary: fc.tuple(fc.constant("write"), file, fc.nat(24), fc.nat(20)) },
  fc.tuple(fc.constant("truncate"), file, fc.nat(40)),
  { weight: 2, arbitrary: fc.tuple(fc.constantFrom("sync", "sync", "unlink"), file) },
  fc.tuple(fc.constant("rename"), file, file),
  fc.tuple(fc.constant("rename"), directory, directory),
  fc.tuple(fc.constantFrom("mkdir", "mkdir", "rmdir"), directory),
  fc.tuple(fc.constant("syncDir"), fc.constantFrom("/", "/", "/d")),
);
const workload = fc.array(step, { minLength: 2, maxLength: 12, size: "max" });

async function perform(disk: Disk, [verb, path, a, b], index: number): Promise<void> {
  if (verb in disk) return disk[verb](path, a);
  const opened = await disk.open(path, { create: true });
  if (verb === "write") await opened.write(a, new Uint8Array(b).fill(index + 1));
  else await opened[verb](a);
}

/** Runs the steps on a simulated disk, and records them. */
async function record(steps, options = {}) {
  const rig = new DiskRig({ sectorBytes: SECTOR, ...options });
  const changes: Change[] = [];
  const files = await rig.run(async (disk) => {
    const { fileSystem } = systemCallsOf(disk);
    fileSystem.recorder = new ChangeRecorder([fileSystem.names.root], (change) => changes.push(change), null);
    for (const [i, each] of steps.entries())
      await perform(disk, each, i).catch((error) => expect(error).toBeInstanceOf(DiskError));
    return fileSystem;
  });
  return { rig, files, changes };
}

function replayed(changes: readonly Change[]): FileSystem {
  const replay = new Replay(new FileSystem({ mark: () => {} }, SECTOR, () => 1e9), []);
  for (const change of changes) replay.apply(change);
  return replay.files;
}

function imageOf(node: DirectoryNode, prefix = ""): DiskImage {
  return [...node.entries].flatMap(([name, inside]) => {
    const entry = { path: `${prefix}/${name}`, times: undefined };
    if (inside.isDirectory) return [{ ...entry, bytes: null }, ...imageOf(inside, entry.path)];
    return [{ ...entry, bytes: readCache(inside.data, 0, inside.data.size) }];
  });
}

const textOf = (image: DiskImage): string =>
  image
    .map(({ path, bytes }) => `${path}=${bytes}`)
    .sort()
    .join(" ");

function allOf(states: CrashStates): Fates[] {
  const all: Fates[] = [];
  for (const fates of states.all()) fc.pre(all.push(fates) <= STATES_MAX);
  return all;
}

/** Whether `image` is the state of these fates, except for the contents of the spans that they tear. */
function matches(states: CrashStates, fates: Fates, image: DiskImage): boolean {
  const one = states.state(fates).image;
  // Changing only the kind of the tears reveals where they are.
  const other = states.state(
    fates.map((fate, i) => (states.unsynced[i].kind === "sector" && fate > LOST ? LOST : fate)),
  );
  const masked = image.map((entry) => {
    const index = one.findIndex(({ path }) => path === entry.path);
    const [torn, old] = [one[index]?.bytes, other.image[index]?.bytes];
    if (!torn || !entry.bytes) return entry;
    return { ...entry, bytes: entry.bytes.map((byte, i) => (torn[i] === old[i] ? byte : torn[i])) };
  });
  return textOf(masked) === textOf(one);
}

test("every state of a simulated power loss is listed, up to the contents of torn sectors", async () => {
  const property = fc.asyncProperty(workload, fc.nat(), async (steps, seed) => {
    const states = new CrashStates(replayed((await record(steps)).changes));
    const all = allOf(states);
    const untorn = all.filter((fates) =>
      fates.every((fate, i) => states.unsynced[i].kind !== "sector" || fate <= LOST),
    );
    const texts = untorn.map((fates) => textOf(states.state(fates).image));
    for (let i = 0; i < 6; i++) {
      const tearPerMillion = i < 4 ? 0 : 500_000;
      const { rig, files } = await record(steps, { seed: `${seed}/${i}`, tearPerMillion });
      expect(textOf(imageOf(files.names.root)), "what a kill leaves").toBe(texts[0]);
      rig.powerLoss();
      const image = imageOf(files.names.root);
      if (tearPerMillion === 0) expect(texts).toContain(textOf(image));
      else expect(all.some((fates) => matches(states, fates, image))).toBe(true);
    }
  });
  await fc.assert(property, { numRuns: RUNS, seed: 1 });
});

/** Runs the simulator's power loss with the random draws that select these fates. */
function steeredPowerLoss(changes: readonly Change[], fates: Fates): DiskImage {
  const files = replayed(changes);
  const { unsynced } = new CrashStates(files);
  files.names.powerLoss(
    (operation) => fates[unsynced.findIndex((item) => item.operation === operation)] === KEPT,
    () => {},
  );
  eachFile(files.names.root, "entries", (path, { data }) => {
    const draws = new Map<string, number>();
    const draw = (sector: number, purpose: number, bits: number) =>
      draws.set(`${mixOrdinal(1, data.key, sector + 1)}/${purpose}`, bits);
    // Bits that `scale` maps to `value`, and whose remainder by `modulus` is `rest`.
    const bitsFor = (value: number, bound: number, rest = 0, modulus = 1) =>
      Math.ceil(((value + 0.5) / bound / modulus) * 2 ** 32) * modulus + rest;
    draw(-1, PURPOSE.diskMood, bitsFor(2, 5));
    for (const [i, item] of unsynced.entries()) {
      if (item.data !== data) continue;
      if (item.kind === "length") {
        const { first, count } = partialLengths(data);
        const partial = () => bitsFor(3, 4, (item.lengths[fates[i]] - first) / SECTOR, count);
        draw(-1, PURPOSE.diskLengthFate, fates[i] > LOST ? partial() : bitsFor(fates[i] === KEPT ? 1 : 0, 4));
        continue;
      }
      const [from, to] = item.span;
      const sector = Math.floor(from / SECTOR);
      draw(sector, PURPOSE.diskSectorFate, fates[i]);
      if (fates[i] <= LOST) continue;
      const { first, bits } = tearOf(fates[i], item.span);
      const form = [0, 1, 3][fates[i] - LOST - 1];
      draw(sector, PURPOSE.diskSectorTear, 0);
      draw(sector, PURPOSE.diskTornByte, bitsFor(first - from, to - from + 1, form, 4));
      draw(sector, PURPOSE.diskGarbage, form === 3 ? bits : 2 ** 32 - 1);
    }
    const outcome = (_consumer, ordinal, purpose) => draws.get(`${ordinal}/${purpose}`) ?? 2 ** 32 - 1;
    const chance = (_odds, ...address) => outcome(...address) === KEPT;
    const kernel = { outcome, chance, mark: () => {}, note: () => {} } as unknown as Kernel;
    const tearRule = () => ({ basePerMillion: 100_000, perMillion: 100_000, fault: null, reach: "written" });
    applyPowerLoss({ kernel, lossNumber: 1, report: {}, tearRule }, path, data);
  });
  return imageOf(files.names.root);
}

test("the simulator can produce every listed state, and keys identify states", async () => {
  const property = fc.asyncProperty(workload, async (steps) => {
    const { changes } = await record(steps);
    const states = new CrashStates(replayed(changes));
    const all = allOf(states);
    expect(new Set(all.map(String)).size).toBe(all.length);
    const pairs = all.map((fates) => {
      const { image, key } = states.state(fates);
      expect(textOf(steeredPowerLoss(changes, fates))).toBe(textOf(image));
      return [key, textOf(image)];
    });
    const distinct = (of: (pair: string[]) => string) => new Set(pairs.map(of)).size;
    expect([distinct(([key]) => key), distinct(([, text]) => text)]).toEqual([distinct(String), distinct(String)]);
  });
  await fc.assert(property, { numRuns: RUNS, seed: 2 });
});
