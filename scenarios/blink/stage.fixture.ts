/** Scripts on a simulated disk that choose what a crash keeps, and where another operation comes in between. */
import type { StepRecord } from "../../checkers/blink/record.ts";
import type { Control } from "../../sim/control.ts";
import type { DiskFaultSpec } from "../../sim/disk/faults.ts";
import type { Host } from "../../sim/host.ts";
import type { BlinkOptions } from "../../systems/blink/options.ts";
import type { Blink } from "../../systems/blink/types.ts";

export type Modules = {
  readonly withNodeEngine: typeof import("../../runtime/engine/engine.ts").withNodeEngine;
  readonly Control: typeof Control;
  readonly openBlink: typeof import("../../systems/blink/database.ts").openBlink;
};

/** The files of one directory, by name. */
export type Files = Map<string, Uint8Array>;

export const TINY: BlinkOptions = {
  cacheBytes: 65_536,
  pageBytes: 96,
  deltasMax: 2,
  bufferBytes: 1_024,
  flushEveryMs: 0,
};

export const keyOf = (i: number): string => `key-${String(i).padStart(3, "0")}`;
export const upTo = (count: number): number[] => Array.from({ length: count }, (_, i) => i);
export const textOf = (bytes?: Uint8Array | null): string | undefined =>
  bytes ? new TextDecoder().decode(bytes) : undefined;

export async function fill(database: Blink, indexes: readonly number[], value: string | null = "value"): Promise<void> {
  for (const i of indexes) await database.write([{ key: keyOf(i), value }]);
}

export function segmentsOf(files: Files): string[] {
  return [...files.keys()].filter((name) => name.endsWith(".log")).sort();
}

export class Stage {
  readonly host: Host;
  /** Of the database that was opened last. */
  directory = "";
  readonly steps: StepRecord[] = [];
  readonly #modules: Modules;
  readonly #disk: ReturnType<Control["host"]>["disk"];
  #count = 0;
  #pointsLeft = -1;
  #between: (() => Promise<void>) | null = null;

  constructor(modules: Modules, control: Control, host: Host) {
    this.#modules = modules;
    this.#disk = control.host("n1").disk;
    this.host = host;
    control.world.onObservation("blink-step", (_host, _boot, record) => void this.steps.push(record as StepRecord));
  }

  /** Opens a new directory that holds these files. */
  async open(options: BlinkOptions = {}, files: Files = new Map()): Promise<Blink> {
    const { disk } = this.host;
    this.directory = `/database-${++this.#count}`;
    await disk.mkdir(this.directory);
    for (const [name, bytes] of files)
      await (await disk.open(`${this.directory}/${name}`, { create: true })).writeAndSync(0, bytes);
    await disk.syncDir("/");
    return await this.reopen(options);
  }

  /** Opens the same directory again, as after a kill. */
  reopen(options: BlinkOptions = {}): Promise<Blink> {
    // Only the yield points draw with this probability, and only they sleep for this time.
    const [perMillion, yieldUs] = [1, 7];
    const { random, timers } = this.host;
    const host = {
      ...this.host,
      random: {
        ...random,
        chance: (odds: number) => odds === perMillion && this.#pointsLeft-- === 0,
        below: () => yieldUs,
      },
      timers: { ...timers, sleep: (us: number) => (us === yieldUs ? this.#comeBetween() : timers.sleep(us)) },
    };
    return this.#modules.openBlink(host, this.directory, { ...TINY, ...options, yieldPerMillion: perMillion });
  }

  /** What a power loss keeps at least. */
  durable(): Files {
    const files = this.#disk.durableView().filter(({ path }) => path.startsWith(`${this.directory}/`));
    return new Map(files.map(({ path, bytes }) => [path.slice(this.directory.length + 1), bytes]));
  }

  /** What a kill keeps. */
  async written(): Promise<Files> {
    const files: Files = new Map();
    for (const name of await this.host.disk.list(this.directory)) {
      const file = await this.host.disk.open(`${this.directory}/${name}`);
      files.set(name, await file.read({ offset: 0, length: await file.size() }));
    }
    return files;
  }

  fault(spec: DiskFaultSpec): () => void {
    return this.#disk.setFault({ ...spec, fault: { index: 0, kind: spec.kind, effects: 0 } });
  }

  /** Runs `between` at the yield point with this index in `work`. Returns whether `work` had as many. */
  async interrupt(point: number, work: () => Promise<unknown>, between: () => Promise<void>): Promise<boolean> {
    this.#pointsLeft = point;
    this.#between = between;
    await work();
    const isReached = this.#pointsLeft < 0;
    this.#pointsLeft = -1;
    // At some points the operation only takes its slow path.
    await this.#comeBetween();
    return isReached;
  }

  async #comeBetween(): Promise<void> {
    const between = this.#between;
    this.#between = null;
    await between?.();
  }
}

/** Runs the script in one boot, and returns its result. */
export function play<T>(modules: Modules, script: (stage: Stage) => Promise<T>): Promise<T> {
  return modules.withNodeEngine({}, async (engine) => {
    const control = new modules.Control({ seed: "stage", engine });
    let result: Promise<T> | undefined;
    let isOver = false;
    const program = (host: Host): void => {
      result = script(new Stage(modules, control, host));
      const end = (): void => {
        isOver = true;
      };
      result.then(end, end);
    };
    control.addHost({ name: "n1", program });
    control.boot("n1");
    await control.run(3_600_000_000);
    if (!isOver) throw new Error("The script did not end.");
    return await result!;
  });
}
