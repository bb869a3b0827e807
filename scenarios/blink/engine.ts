/** Describes the B-link tree to the generic storage engine scenario. */
import { ExtrasMonitor } from "../../checkers/blink/extras.ts";
import { StructureMonitor } from "../../checkers/blink/structure.ts";
import type { Monitor } from "../../checkers/monitor.ts";
import { SNAPSHOT } from "../../systems/blink/snapshot.ts";
import type { EngineUnderTest } from "../storage/engine.ts";
import { drawAction, openDriver, SPACES } from "./driver.ts";
import { type BlinkSpec, optionsOf, SETTINGS } from "./settings.ts";
import { logBytesMax, spaceMonitor } from "./space.ts";
import { SPECIFICATION } from "./specification.ts";
import { watchTrust } from "./trust.ts";

/** Upper bound on the bytes per key besides its value: a page with only that entry, plus its share of the index. */
const KEY_BYTES_MAX = 200;

export const BLINK: EngineUnderTest<BlinkSpec> = {
  settings: SETTINGS,
  spaces: SPACES,
  changeTypes: ["put", "put", "put", "put", "delete"],
  hasSnapshots: false,
  open: (host, directory, settings) => openDriver(host, directory, optionsOf(settings)),
  drawAction,
  rootFile: SNAPSHOT,
  // No file is ambiguous: the B-link tree's watermark of synced data distinguishes damage from an unfinished write.
  isLog: () => false,
  // A loose bound, because removed keys take up space until their page is consolidated. space.ts has a tighter one.
  bytesMax: (_liveBytes, settings) => {
    const { keys, valueBytesMax } = settings;
    const pages = SPACES.length * keys + 16;
    const entryBytes = KEY_BYTES_MAX + valueBytesMax;
    return logBytesMax({ baseBytes: pages * entryBytes, pages, groupBytes: entryBytes }, optionsOf(settings));
  },
  marks: ["split", "split-index", "grow", "unlink", "merge", "checkpoint", "segment-deleted", "torn-tail"].map(
    (mark) => `blink.${mark}`,
  ),
  specification: SPECIFICATION,
  sentences: async () => (await import("./sentences.ts")).blinkSentences(),
  monitors: (control, { nodes, settings }) => {
    const isTrusted = watchTrust(control, nodes[0]!);
    const structure = new StructureMonitor(isTrusted);
    const space = spaceMonitor(control.host(nodes[0]!), structure.mirror, optionsOf(settings), isTrusted);
    return [structure, space, new ExtrasMonitor(isTrusted)] as unknown as Monitor<never>[];
  },
};
