/** The last writes of a host before each crash, and whether it found them again. */
import { recordsOf } from "../../../sim/trace-records.ts";
import type { Recording } from "../../reruns/recording.ts";
import type { Line } from "../lines/line.ts";

export const SURVIVES = "survives the crash";
export const LOST = "lost in the crash";

const CRASHES_MAX = 4;
const WRITES_MAX = 2;

/** For the last crashes before `until` that a restart follows: those writes with their marks, and what was loaded. */
export function survivalIn(lines: readonly Line[], { outcome: { trace } }: Recording, until: number): [Line, string][] {
  const boots = recordsOf(trace, "host.boot");
  const crashes = recordsOf(trace, "host.kill", "host.power-loss").flatMap(({ at, host }) => {
    const boot = boots.findLast((each) => each.host === host && each.at < at)?.at ?? 0;
    const restart = boots.find((each) => each.host === host && each.at > at)?.at ?? until;
    const own = lines.filter((line) => line.host === host && line.at > boot);
    const writes = own.filter(
      (line) => line.at < restart && (line.file?.verb === "write" || verbOf(line) === "append"),
    );
    const load = own.find((line) => line.at > restart && verbOf(line) === "load");
    return restart < until && writes.length > 0 ? { writes, load, isHarmed: isHarmed(own, restart) } : [];
  });
  return crashes.slice(-CRASHES_MAX).flatMap(({ writes, load, isHarmed }) => {
    const kept = keptAppends(writes, load);
    const markOf = (line: Line): string => {
      if (line.file !== undefined) return line.file.isKept ? SURVIVES : line.isUnsynced ? LOST : "";
      if (line.doneAt !== Infinity) return isHarmed ? "" : SURVIVES;
      return load === undefined ? "" : kept.includes(line) ? SURVIVES : LOST;
    };
    // The last write that survives shows the state to which the host returns.
    const last = new Set([writes.findLast((line) => markOf(line) === SURVIVES), ...writes.slice(-WRITES_MAX)]);
    return [...last, load].flatMap((line) => (line === undefined ? [] : [[line, line === load ? "" : markOf(line)]]));
  });
}

function verbOf({ sort, origin }: Line): string | undefined {
  return sort === "stored" ? origin?.worded?.fields?.["verb"] : undefined;
}

/** Damage to the disk can also take what was synced. */
function isHarmed(lines: readonly Line[], restart: number): boolean {
  return lines.some(({ at, loses, data }) => at < restart && loses === "data" && !data.includes("unsynced"));
}

/** The records that the journal had not confirmed, as far as it ends with them when it is loaded. */
function keptAppends(writes: readonly Line[], load: Line | undefined): readonly Line[] {
  const jsonOf = (line: Line | undefined): string => line?.origin?.worded?.fields?.["json"] ?? "";
  const open = writes.filter(({ doneAt }) => doneAt === Infinity);
  const last = open.findLastIndex((_, i) => jsonOf(load).endsWith(`${open.slice(0, i + 1).map(jsonOf)}]`));
  return open.slice(0, last + 1);
}
