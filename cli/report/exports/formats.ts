/** The formats in which `seedbed export` can write a run for third-party tools. */
import type { RunOutcome } from "../../../run/result.ts";
import { toEdn } from "./edn.ts";
import { toPerfetto } from "./perfetto.ts";
import { toPorcupine } from "./porcupine.ts";
import { toShiviz } from "./shiviz.ts";

/** The exporter of each format. An exporter needs a run that was recorded with its trace. */
export const EXPORTS: { readonly [format: string]: (outcome: RunOutcome) => string } = {
  perfetto: toPerfetto,
  shiviz: toShiviz,
  porcupine: toPorcupine,
  edn: toEdn,
};
