/**
 * Tests a store that has no peers, and so has the only copy of its data. Before some starts, a simulated operator flips
 * a bit in the store's files. If the store then refuses to start, the operator may try again while faults go on,
 * and finally starts it with `skipsDamage`. The monitor "only-copy" checks that no acknowledged write is lost without
 * that option, that an undamaged store never refuses to start, and that the damaged file is kept.
 */
import type { Monitor, Violation } from "../checkers/monitor.ts";
import { watchMonitors } from "../run/monitors.ts";
import type { ScenarioExtension } from "../run/scenario-extension.ts";
import type { Watch, WatchOptions } from "../run/scenario.ts";
import type { Control } from "../sim/control.ts";
import type { Host } from "../sim/host.ts";
import { listFolder, orExit, writeAt } from "../systems/kit/files.ts";
import { readPair, sealOf } from "../systems/kit/journal-files.ts";
import { has } from "./features.ts";

const KIND = "only-copy";
const FLIP_PER_MILLION = 500_000;
const RETRY_PER_MILLION = 600_000;
const RETRY_US_MAX = 200_000;

type Step =
  | { readonly step: "flips" | "refused" | "skips" }
  | { readonly step: "acknowledged"; readonly value: string }
  | { readonly step: "started"; readonly values: readonly string[]; readonly erased: string | null };

export type OnlyCopy<Store> = {
  /** The host on which the store runs. Its observations may be hidden from the monitors of the main system. */
  readonly host: Host;
  /** The folder of the store's journal. */
  readonly folder: string;
  start(skipsDamage: boolean): Promise<Store>;
  valuesOf(store: Store): readonly string[];
};

/** Starts a store as its operator would, and reports each step through `observer`. */
export async function startOnlyCopy<Store>(observer: Host, subject: OnlyCopy<Store>): Promise<Store> {
  const { host, folder } = subject;
  const flipped = host.random.chance(FLIP_PER_MILLION) ? await orExit(host, () => flipBit(observer, subject)) : null;
  const store = await startOrSkip(observer, subject);
  const isKept = flipped === null || (await orExit(host, () => host.disk.list(folder))).includes(`${flipped}.damaged`);
  report(observer, { step: "started", values: subject.valuesOf(store), erased: isKept ? null : flipped });
  return store;
}

async function startOrSkip<Store>(observer: Host, subject: OnlyCopy<Store>): Promise<Store> {
  const { random, timers } = subject.host;
  do {
    try {
      return await subject.start(false);
    } catch (error) {
      if (!(error instanceof Error) || error.name !== "DataLossError") throw error;
    }
    report(observer, { step: "refused" });
    await timers.sleep(random.below(RETRY_US_MAX));
  } while (random.chance(RETRY_PER_MILLION));
  report(observer, { step: "skips" });
  return subject.start(true);
}

export function reportAcknowledged(observer: Host, value: string): void {
  report(observer, { step: "acknowledged", value });
}

function report(observer: Host, step: Step): void {
  observer.observe(KIND, () => step);
}

/**
 * Flips one bit in the store's journal or snapshot. The bit is in the part that a seal marks as durable, so the store
 * cannot mistake the damage for a torn write. Returns the file's name, or null if no bit was flipped.
 */
async function flipBit<Store>(observer: Host, { host, folder }: OnlyCopy<Store>): Promise<string | null> {
  const pair = await readPair(host, folder, (await listFolder(host.disk, folder)) ?? []);
  if (pair === null) return null;
  const { name, bytes, sealedBytes } = host.random.pick([pair.snapshot, pair.journal, pair.journal]);
  const length = sealedBytes - sealOf(Number(name.split("-")[1])).length;
  if (bytes === null || length <= 0) return null;
  const offset = host.random.below(length);
  const file = await host.disk.open(`${folder}/${name}`);
  // Sync first, so that the seal which marks these bytes as durable is itself on the disk before they are damaged.
  await file.sync();
  report(observer, { step: "flips" });
  await writeAt(host, file, offset, Uint8Array.of(bytes[offset]! ^ (1 << host.random.below(8))));
  await file.sync();
  await file.close();
  return name;
}

/**
 * The monitor "only-copy", in the runs that have the Boolean setting `setting`. It assumes that at most one host runs a
 * store without peers.
 */
export function onlyCopyMonitor(setting: string): ScenarioExtension {
  return {
    isOn: has(setting),
    start: (control, _context, options) => ({ watch: () => (options.hasMonitors ? watchCopy(control, options) : {}) }),
  };
}

function watchCopy(control: Control, options: WatchOptions): Watch {
  const violations: Violation[] = [];
  const acknowledged = new Set<string>();
  let isFlipped = false;
  let refusals = 0;
  const check = (record: Step, host: string): string | null => {
    const { disk } = control.host(host);
    if (record.step === "flips") isFlipped = true;
    else if (record.step === "acknowledged") acknowledged.add(record.value);
    else if (record.step === "skips") acknowledged.clear();
    else if (record.step === "started") {
      const lost = [...acknowledged].find((value) => !record.values.includes(value));
      isFlipped = false;
      // Skip these checks after a simulated disk fault, because the store may be unable to distinguish its damage from
      // a torn write. A wipe is the exception, since the store can always detect it.
      if (disk.hasFalseClaims || disk.lastingHarm.some(({ kind }) => kind !== "wipe")) return null;
      if (lost !== undefined) return `starts without the acknowledged value "${lost}", although no damage was skipped`;
      if (record.erased !== null) return `has erased the damaged file ${record.erased}`;
    } else if (!isFlipped && !disk.hasLastingHarm && !disk.hasFalseClaims) return "refuses to start with intact files";
    return null;
  };
  const monitor: Monitor<{ readonly [KIND]: Step }> = {
    name: KIND,
    violations,
    listens: {
      [KIND]: (record, { host }) => {
        if (record.step === "refused") refusals += 1;
        const problem = check(record, host);
        if (problem !== null) violations.push({ message: `The store without peers on ${host} ${problem}.` });
      },
    },
  };
  return { monitors: watchMonitors(control, [], options, [monitor]).monitors, counts: () => ({ refusals }) };
}
