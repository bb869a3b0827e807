/**
 * Saves the views on disk, in one file that is replaced as a whole. They are only hints for the next boot, so losing
 * them costs at most a new join. An unreadable file counts as absent, a failed write is retried, and a write waits
 * while the disk is full.
 */
import type { ViewFileRecord } from "../../../checkers/membership/record.ts";
import { DiskError, type Host } from "../../../sim/host.ts";
import { type DiskHost, makeFolder, readFile, replaceFile } from "../../kit/files.ts";
import { seal, unseal, withVersion } from "../../kit/sealed.ts";
import { listOf, TEXT } from "../../kit/shape.ts";

const FILE = withVersion(1, listOf(TEXT));
const NAME = "views";

export type ViewFileOptions = { readonly folder: string; readonly saveUs: number };

export class ViewFile {
  readonly #host: Host;
  readonly #options: ViewFileOptions;
  readonly #names: () => readonly string[];
  #isDirty = false;
  #isBusy = false;

  /** `names` is called at each write, and returns the node names to save. */
  constructor(host: Host, options: ViewFileOptions, names: () => readonly string[]) {
    this.#host = host;
    this.#options = options;
    this.#names = names;
  }

  /** Call after every change of the views. Changes within `saveUs` are batched into one write. */
  changed(): void {
    this.#isDirty = true;
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isBusy) return;
    this.#isBusy = true;
    this.#host.timers.after(this.#options.saveUs, () => this.#save());
  }

  async #save(): Promise<void> {
    this.#isDirty = false;
    const names = this.#names();
    const bytes = seal(FILE, names);
    observe(this.#host, "saving", names);
    try {
      const { folder } = this.#options;
      await makeFolder(this.#host, folder);
      await replaceFile(this.#host, { folder, name: NAME }, bytes);
      observe(this.#host, "saved", names);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.#host.mark("overlay.views-not-saved");
      observe(this.#host, "failed", names);
      this.#isDirty = true;
    }
    this.#isBusy = false;
    if (this.#isDirty) this.#schedule();
  }
}

/** Returns the node names that the last boot saved, or an empty list if the file is missing, damaged or unreadable. */
export async function loadViews(host: DiskHost & Pick<Host, "observe">, folder: string): Promise<readonly string[]> {
  try {
    const bytes = await readFile(host, `${folder}/${NAME}`);
    return observe(host, "loaded", bytes === null ? [] : unseal(FILE, bytes));
  } catch (error) {
    host.mark("overlay.views-unreadable");
    return observe(host, error instanceof DiskError ? "unreadable" : "loaded", []);
  }
}

function observe(
  host: Pick<Host, "observe">,
  step: ViewFileRecord["step"],
  names: readonly string[],
): readonly string[] {
  host.observe("membership.view-file", (): ViewFileRecord => ({ step, names }));
  return names;
}
