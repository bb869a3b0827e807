/**
 * Verifies corpus entries against their bugs, and records the outcome in the corpus. The patched files exist only in an
 * overlay (runtime/loader/overlay.mjs), which the workers load instead of the user's files.
 */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { isRealTime } from "../../run/real-time.ts";
import { UsageError } from "../../runtime/command/errors.ts";
import { writeOverlay } from "../../runtime/loader/overlay.mjs";
import { toolRoot, toolVersion } from "../../runtime/sources/version.ts";
import { type Cataloged, loadScenario } from "../catalog.ts";
import { changeEntries, fullId, type ListedEntry, withKept } from "../corpus/edit.ts";
import { corpusIdOf } from "../corpus/file.ts";
import { projectOf } from "../corpus/folders.ts";
import { patchedFolder, patchFile } from "../corpus/patch-files.ts";
import { locateScenario } from "../failures/locate.ts";
import type { Repro } from "../failures/repro.ts";
import { Executor } from "../workers/executor.ts";
import { type EntryPatch, readEntryPatch } from "./entry-patch.ts";
import { PatchError } from "./patch.ts";
import { EntryVerifier, type Finding, type VerifyOptions } from "./verify-entry.ts";

export type Verification = { readonly entry: ListedEntry; readonly patch: string } & (
  | Finding
  /** The entry's recorded runs were replaced by a run that finds the bug. `corpusId` is the entry's new id. */
  | { readonly status: "renewed"; readonly kind: string; readonly corpusId: string }
  /** The patch cannot be read or applied ("stale"), or the scenario cannot be run ("unusable"). */
  | { readonly status: "stale" | "unusable"; readonly reason: string }
);

export type CorpusVerifyOptions = Omit<VerifyOptions, "patched" | "unpatched"> & {
  readonly workers: number;
  readonly isRenewing: boolean;
  readonly onStart: (entry: ListedEntry) => void;
  readonly onNotice: (message: string) => void;
  readonly onResult: (verification: Verification) => void;
};

/** Verifies entries that have a patch. Entries with the same patch share their workers. */
export async function verifyEntries(entries: readonly ListedEntry[], options: CorpusVerifyOptions): Promise<void> {
  const { workers, signal } = options;
  const patchOf = ({ file, repro }: ListedEntry): string => patchFile(file, repro.kept!.bug!);
  const unpatched = new Executor({ signal }).batchRunner({ workers: 1 });
  try {
    for (const patch of new Set(entries.map(patchOf))) {
      const own = entries.filter((entry) => patchOf(entry) === patch);
      const texts = patchedTexts(patch, patchedFolder(own[0]!.file));
      if (typeof texts === "string") {
        for (const entry of own)
          conclude({ entry, patch, status: "stale", reason: `does not apply: ${texts}` }, entry.repro, options);
        continue;
      }
      const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-verify-"));
      const changesSeedbed = [...texts.keys()].some((file) => file.startsWith(toolRoot() + path.sep));
      const patched = new Executor({ overlay: { folder, changesSeedbed }, signal }).batchRunner({ workers });
      try {
        writeOverlay(folder, texts);
        for (const entry of own) if (!signal.aborted) await verifyOne(entry, patch, { ...options, patched, unpatched });
      } finally {
        patched.close();
        fs.rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
      }
    }
  } finally {
    unpatched.close();
  }
}

/** Returns the patched text of each file by its real path, or the reason why the patch cannot be applied. */
function patchedTexts(patch: string, project: string): EntryPatch["patched"] | string {
  try {
    const { patched, isApplied } = readEntryPatch(patch, project);
    return isApplied ? "the sources already contain its changes, so the bug is not fixed" : patched;
  } catch (error) {
    if (error instanceof PatchError || error instanceof UsageError) return error.message;
    throw error;
  }
}

async function verifyOne(
  entry: ListedEntry,
  patch: string,
  options: CorpusVerifyOptions & VerifyOptions,
): Promise<void> {
  options.onStart(entry);
  const { repro } = entry;
  const loaded = await scenarioOf(entry, options.onNotice);
  if (typeof loaded === "string") return conclude({ entry, patch, status: "unusable", reason: loaded }, repro, options);
  const verifier = new EntryVerifier(repro, loaded, options);
  const finding = await verifier.verify();
  if (finding.status !== "moved" || !options.isRenewing) return conclude({ entry, patch, ...finding }, repro, options);
  const renewed = await verifier.renewed(finding);
  conclude({ entry, patch, status: "renewed", kind: finding.kind, corpusId: corpusIdOf(renewed) }, renewed, options);
}

/** Loads the scenario of an entry, or returns the reason why it cannot be verified. */
async function scenarioOf(
  { repro, file }: ListedEntry,
  onNotice: (message: string) => void,
): Promise<Cataloged | string> {
  try {
    // The corpus of another package of the repository belongs to that package's scenario, as its patches do.
    const home = patchedFolder(file);
    const located = locateScenario(repro, file, { from: projectOf(home) === projectOf(".") ? "." : home });
    for (const each of located.elsewhere) onNotice(each);
    const ref = { name: repro.scenario, file: located.file };
    const scenario = await loadScenario(ref);
    return isRealTime(scenario) ? "a patch cannot be applied to real processes" : { ref, scenario };
  } catch (error) {
    if (error instanceof UsageError) return error.message.replace(" Give its current path with --scenario FILE.", "");
    throw error;
  }
}

/**
 * Stores `repro` in place of the corpus entry, sets or clears its `verifiedWith`, and passes the result to `onResult`.
 */
function conclude(verification: Verification, repro: Repro, { signal, onResult }: CorpusVerifyOptions): void {
  // Record nothing after an interruption, because the cancelled runs would look as if they had missed the bug.
  if (signal.aborted) return;
  const { entry, status } = verification;
  const verifiedWith = status === "live" || status === "renewed" ? toolVersion() : undefined;
  if (repro !== entry.repro || verifiedWith !== repro.kept?.verifiedWith)
    changeEntries([fullId(entry)], () => withKept(repro, { verifiedWith }));
  onResult(verification);
}
