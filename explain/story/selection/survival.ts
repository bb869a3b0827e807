/** Finds a host's last writes before each crash, and whether they survived it. */
import { recordsOf } from "../../../sim/trace-records.ts";
import type { Recording } from "../../reruns/recording.ts";
import type { Line } from "../lines/line.ts";

export const SURVIVES = "survives the crash";
export const LOST = "lost in the crash";

const CRASHES_MAX = 4;
const WRITES_MAX = 2;

/**
 * For the last crashes that were followed by a restart before `until`, returns the last writes, labelled as surviving
 * or lost, and the first journal load.
 */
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
    return restart < until && writes.length > 0 ? { writes, load, isDamaged: isDamaged(own, restart) } : [];
  });
  return crashes.slice(-CRASHES_MAX).flatMap(({ writes, load, isDamaged }) => {
    const kept = keptAppends(writes, load);
    const markOf = (line: Line): string => {
      if (line.file !== undefined) return line.file.isKept ? SURVIVES : line.isUnsynced ? LOST : "";
      if (line.doneAt !== Infinity) return isDamaged ? "" : SURVIVES;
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

/** True if the host's disk was damaged or wiped before `restart`, which can destroy even synced data. */
function isDamaged(lines: readonly Line[], restart: number): boolean {
  return lines.some(({ at, loses, data }) => at < restart && loses === "data" && !data.includes("unsynced"));
}

/** Returns the unconfirmed journal appends that survived a crash, which are those found at the end of the next load. */
function keptAppends(writes: readonly Line[], load: Line | undefined): readonly Line[] {
  const jsonOf = (line: Line | undefined): string => line?.origin?.worded?.fields?.["json"] ?? "";
  const open = writes.filter(({ doneAt }) => doneAt === Infinity);
  const last = open.findLastIndex((_, i) => jsonOf(load).endsWith(`${open.slice(0, i + 1).map(jsonOf)}]`));
  return open.slice(0, last + 1);
}
