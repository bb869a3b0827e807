/** The formats that a run can be written in, for tools of others. */
import type { RunOutcome } from "../../../run/result.ts";
import { toEdn } from "./edn.ts";
import { toPerfetto } from "./perfetto.ts";
import { toPorcupine } from "./porcupine.ts";
import { toShiviz } from "./shiviz.ts";

/** Each takes a run that was recorded with its trace. */
export const EXPORTS: { readonly [format: string]: (outcome: RunOutcome) => string } = {
  perfetto: toPerfetto,
  shiviz: toShiviz,
  porcupine: toPorcupine,
  edn: toEdn,
};
