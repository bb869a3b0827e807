/**
 * Checks that data is durable on the simulated disk whenever the LSM tree relies on that: when it acknowledges a write,
 * removes a log or renames the manifest. This finds a missing sync without a power loss at exactly that moment.
 */
import { MANIFEST, numberedFiles, numberedPath } from "../../systems/lsm/files.ts";
import { firstSequenceOf } from "../../systems/lsm/log/batch.ts";
import { LOG_HEADER } from "../../systems/lsm/log/header.ts";
import { decodeManifest } from "../../systems/lsm/manifest.ts";
import { StorageError } from "../../systems/storage/store.ts";
import type { DiskView } from "../disk-view.ts";
import type { Listeners, Monitor, Violation } from "../monitor.ts";
import type { CallRecord } from "../storage/record.ts";
import { lastSequenceIn } from "./frames.ts";
import type { Step, StepRecord } from "./record.ts";

type Records = { readonly "lsm-step": StepRecord; readonly "storage-call": CallRecord };

export class DurableMonitor implements Monitor<Records> {
  readonly name = "lsm-durable";
  readonly violations: Violation[] = [];
  readonly #disk: DiskView;
  readonly #canLie: boolean;
  #directory: string;
  #acknowledged = 0;
  /**
   * The numbers of the tables in the most recently written manifest, which may not have been renamed into place yet.
   */
  #drafted: ReadonlySet<number> = new Set();
  #judged = 0;

  readonly listens: Listeners<Records> = {
    "lsm-step": (record, { host, timeUs }) => {
      if (record.type === "started" || record.step === null) return;
      if (this.#disk.lastingHarm.some(({ kind }) => kind !== "disk-failed-sync")) return;
      let message: string | null;
      try {
        message = this.#problemAfter(record.step);
      } catch (error) {
        if (!(error instanceof StorageError)) throw error;
        message = `after a power loss, ${error.message}`;
      }
      if (message !== null && !(this.#canLie && this.#disk.hasFalseClaims))
        this.violations.push({ message, host, timeUs });
    },
    "storage-call": (record) => {
      if (record.type !== "replaced") return;
      this.#directory = record.directory;
      this.#acknowledged = 0;
    },
  };

  /**
   * `canLie` is true if the scenario injects syncs that falsely report success. Violations after such a sync are
   * ignored. If it is false, a false success can only come from the engine retrying a failed sync, so violations still
   * count.
   */
  constructor(disk: DiskView, directory: string, canLie: boolean) {
    this.#disk = disk;
    this.#directory = directory;
    this.#canLie = canLie;
  }

  judged(): number {
    return this.#judged;
  }

  #problemAfter({ event, args = [] }: Step): string | null {
    if (event === "WriteDraft") this.#drafted = args[2] as ReadonlySet<number>;
    if (event === "RenameDraft") {
      const paths = new Set(this.#disk.durableFiles().map(({ path }) => path));
      const missing = [...this.#drafted].find((number) => !paths.has(numberedPath(this.#directory, number, "table")));
      return missing === undefined ? null : `the manifest was renamed before the name of table ${missing} was durable.`;
    }
    if (event === "Acknowledge" && (args[0] as number) > this.#acknowledged) this.#acknowledged = args[0] as number;
    else if (event !== "RemoveLog") return null;
    this.#judged += 1;
    const durable = this.#durableSequence();
    if (durable >= this.#acknowledged) return null;
    return `change ${this.#acknowledged} was reported as durable, but a power loss may leave only ${durable} changes.`;
  }

  #durableSequence(): number {
    const prefix = `${this.#directory}/`;
    const files = this.#disk.durableFiles().filter(({ path }) => path.startsWith(prefix));
    const bytes = files.find(({ path }) => path === prefix + MANIFEST)?.bytes;
    if (bytes === undefined || bytes.length === 0) return 0;
    const { flushedSequence, logNumber } = decodeManifest(MANIFEST, bytes);
    let sequence = flushedSequence;
    for (const file of files.filter(({ path }) => /\.(log|new)$/.test(path))) {
      const { number } = numberedFiles([file.path.slice(prefix.length)])[0]!;
      const frames = file.bytes.subarray(LOG_HEADER);
      if (number >= logNumber && firstSequenceOf(frames) === sequence + 1)
        sequence = Math.max(sequence, lastSequenceIn(frames, 0, number));
    }
    return sequence;
  }
}
