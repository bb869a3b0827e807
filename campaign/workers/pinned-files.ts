/**
 * Snapshots the user's scenario files at the start of a campaign. If a file is saved later, new workers load its
 * earlier text through an overlay, so that all runs of the campaign test the same code.
 */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { importsOf } from "../../runtime/user-code/imports.ts";
import { OVERLAY_VARIABLE, writeOverlay } from "../../runtime/loader/overlay.mjs";
import { noteRead } from "../../runtime/loader/read-files.mjs";

type Pins = {
  readonly texts: ReadonlyMap<string, string>;
  /**
   * The modification time of each snapshotted file, and of the data files that they mention, which cannot be
   * snapshotted.
   */
  readonly changedMs: ReadonlyMap<string, number | undefined>;
  overlay?: string;
};

const QUOTED_FILE = /(?<=["'`])[\w./-]{1,200}\.\w{1,8}(?=["'`])/g;

/** The file snapshot of each campaign that is running in this process. */
const open = new Set<Pins>();

export async function withPinnedFiles<T>(scenarioFiles: readonly string[], work: () => Promise<T>): Promise<T> {
  const all = [...new Set(scenarioFiles)].flatMap((file) => importsOf(file).files).map((file) => fs.realpathSync(file));
  const changedMs = new Map(all.map((file) => [file, changedMsOf(file)]));
  const pins: Pins = { changedMs, texts: new Map(all.map((file) => [file, fs.readFileSync(file, "utf8")])) };
  for (const file of [...pins.texts].flatMap(filesNamedIn))
    if (!changedMs.has(file)) changedMs.set(file, changedMsOf(file));
  for (const file of all) noteRead(file);
  open.add(pins);
  try {
    return await work();
  } finally {
    open.delete(pins);
    if (pins.overlay !== undefined) fs.rmSync(pins.overlay, { recursive: true, force: true });
  }
}

/** Returns the files that were modified since a running campaign began, relative to the working folder. */
export function savedFiles(): string[] {
  const saved = [...open].flatMap(({ changedMs }) => [...changedMs]).filter(([file, ms]) => changedMsOf(file) !== ms);
  return saved.map(([file]) => path.relative(".", file));
}

/** Returns the snapshotted text of each file of the running campaigns. */
export function pinnedTexts(): Map<string, string> {
  return new Map([...open].flatMap(({ texts }) => [...texts]));
}

/**
 * Returns the environment variables that make a new worker load the snapshotted files. Empty if no file has changed, or
 * if several campaigns are running, since the worker's campaign is then unknown.
 */
export function pinnedEnvironment(): { readonly [name: string]: string } {
  const [pins] = open;
  if (pins === undefined || open.size > 1 || savedFiles().length === 0) return {};
  if (pins.overlay === undefined) {
    pins.overlay = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-pinned-"));
    writeOverlay(pins.overlay, new Map(pins.texts));
  }
  return { [OVERLAY_VARIABLE]: pins.overlay };
}

function filesNamedIn([file, text]: [string, string]): string[] {
  const names = text.match(QUOTED_FILE) ?? [];
  return names.flatMap((name) => [path.resolve(name), path.resolve(file, "..", name)]).filter(fs.existsSync);
}

function changedMsOf(file: string): number | undefined {
  return fs.statSync(file, { throwIfNoEntry: false })?.mtimeMs;
}
