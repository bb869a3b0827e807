/** The options that the library functions share, and their validation. */
import { z } from "zod";
import { demandDocument } from "../../runtime/files/json-document.ts";
import { quoted, UsageError } from "../../runtime/command/errors.ts";
import { isReproFile } from "../input.ts";
import { type OpenedRepro, openRepro } from "../open-repro.ts";
import { defaultWorkers } from "../../runtime/processes/capacity.ts";

/** A message for the user that does not stop the operation, such as a warning. */
export type Notice = {
  /** "differs": the code, the Node version or the repro file has changed since the failure was recorded. */
  readonly kind: "differs" | "info";
  readonly message: string;
};

/** Options of every function that runs a repro again. */
export type ReproOptions = {
  /** The file that exports the scenario, if it has moved since the repro was recorded. */
  readonly scenarioFile?: string | undefined;
  /** The number of worker processes. Default: one per core, within a container's limits. It changes no result. */
  readonly workers?: number | undefined;
  /** Aborting this signal stops the operation. */
  readonly signal?: AbortSignal | undefined;
  /** Receives the warnings and notes that the corresponding command would print to stderr. */
  readonly onNotice?: ((notice: Notice) => void) | undefined;
  /** Called many times a second with a line of text that describes the progress of shrinking or explaining. */
  readonly onProgress?: ((text: string) => void) | undefined;
};

export const PATH_OPTION: z.ZodType = z.string().min(1).optional();

export const NOTICE_OPTION: z.ZodType = z
  .custom((value) => typeof value === "function", "expected a function")
  .optional();

export const REPRO_OPTIONS: z.ZodRawShape = {
  scenarioFile: PATH_OPTION,
  workers: z.int().min(1).optional(),
  signal: z.custom((value) => value instanceof AbortSignal, "expected an AbortSignal").optional(),
  onNotice: NOTICE_OPTION,
  onProgress: NOTICE_OPTION,
};

/** Throws UsageError for an invalid or unknown option of the function `name`. */
export function demandOptions(name: string, options: unknown, shape: z.ZodRawShape): void {
  demandDocument(z.strictObject(shape), options, `${name}: options`, "See docs/campaigns/library.md.");
}

export function demandPath(name: string, value: unknown): void {
  if (typeof value !== "string" || value === "")
    throw new UsageError(`${name}: expected a path, found ${quoted(value)}.`);
}

export function workersOf({ workers }: ReproOptions): number {
  return workers ?? defaultWorkers();
}

/** Reads the repro and loads its scenario. Throws UsageError. */
export async function openReproFile(file: string, { scenarioFile, onNotice }: ReproOptions): Promise<OpenedRepro> {
  if (!isReproFile(file))
    throw new UsageError(`${file}: give the path of a repro.json. A campaign writes one for each failure.`);
  return openRepro(file, scenarioFile, (differences) => {
    for (const message of differences) onNotice?.({ kind: "differs", message });
  });
}
