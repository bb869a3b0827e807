/**
 * The files of users' scenarios as they were when a campaign began. A worker that starts after one was saved gets the
 * earlier text through an overlay, so that all runs of the campaign test the same code.
 */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { importsOf } from "../../runtime/imports.ts";
import { OVERLAY_VARIABLE, writeOverlay } from "../../runtime/loader/overlay.mjs";

type Pinned = { readonly text: string; readonly changedMs: number | undefined };
type Pins = { readonly files: ReadonlyMap<string, Pinned>; overlay?: string };

/** One for each campaign that this process is conducting. */
const open = new Set<Pins>();

export async function withPinnedFiles<T>(scenarioFiles: readonly string[], work: () => Promise<T>): Promise<T> {
  const all = [...new Set(scenarioFiles)].flatMap((file) => importsOf(file).files).map((file) => fs.realpathSync(file));
  const pin = (file: string): Pinned => ({ changedMs: changedMsOf(file), text: fs.readFileSync(file, "utf8") });
  const pins: Pins = { files: new Map(all.map((file) => [file, pin(file)])) };
  open.add(pins);
  try {
    return await work();
  } finally {
    open.delete(pins);
    if (pins.overlay !== undefined) fs.rmSync(pins.overlay, { recursive: true, force: true });
  }
}

/** The pinned files that were written since, relative to the working folder. */
export function savedFiles(): string[] {
  const saved = [...open].flatMap(({ files }) => [...files]).filter(([file, it]) => changedMsOf(file) !== it.changedMs);
  return saved.map(([file]) => path.relative(".", file));
}

/** What a new worker needs in its environment. Where campaigns overlap, it is not known whose worker it is. */
export function pinnedEnvironment(): { readonly [name: string]: string } {
  const [pins] = open;
  if (pins === undefined || open.size > 1 || savedFiles().length === 0) return {};
  if (pins.overlay === undefined) {
    pins.overlay = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-pinned-"));
    writeOverlay(pins.overlay, new Map([...pins.files].map(([file, { text }]) => [file, text])));
  }
  return { [OVERLAY_VARIABLE]: pins.overlay };
}

function changedMsOf(file: string): number | undefined {
  return fs.statSync(file, { throwIfNoEntry: false })?.mtimeMs;
}
