/**
 * Provides the fault kinds, checkers and formats that `seedbed list` shows. The installed package has them precomputed
 * in a file, because loading every checker would take longer than the rest of the command.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import { fileURLToPath } from "node:url";

export type ListParts = {
  readonly faults: readonly { readonly kind: string; readonly family: string; readonly harm: string }[];
  readonly checkers: readonly { readonly name: string; readonly summary: string; readonly options?: unknown }[];
  readonly formats: readonly string[];
};

/** The precomputed lists, which `npm run build` writes next to the compiled form of this file. */
const BUILT = path.join(path.dirname(fileURLToPath(import.meta.url)), "list-parts.json");

export async function listParts(): Promise<ListParts> {
  if (fs.existsSync(BUILT)) return JSON.parse(fs.readFileSync(BUILT, "utf8")) as ListParts;
  const { collectParts } = await import("./collect-parts.ts");
  return collectParts();
}
