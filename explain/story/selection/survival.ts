/** Finds a host's last writes before each crash, and whether they survived it. */
import { recordsOf } from "../../../sim/trace-records.ts";
import type { Recording } from "../../reruns/recording.ts";
import { journalStepOf } from "../lines/journal-lines.ts";
import type { Line } from "../lines/line.ts";
import { fateOf } from "./file-steps.ts";
import type { Case } from "./rules.ts";

export const SURVIVES = "survives the crash";
export const LOST = "lost in the crash";

const CRASHES_MAX = 4;
const WRITES_MAX = 2;
/** What a host writes within this time of the run's start is its initial state. */
const FIRST_BOOT_US = 50_000;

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
      if (line.file !== undefined) return line.file.isKept ? SURVIVES : isLost(line, lines) ? LOST : "";
      if (line.doneAt !== Infinity) return isDamaged ? "" : SURVIVES;
      return load === undefined ? "" : kept.includes(line) ? SURVIVES : LOST;
    };
    // The last write that survives shows the state to which the host returns.
    const last = new Set([writes.findLast((line) => markOf(line) === SURVIVES), ...writes.slice(-WRITES_MAX)]);
    return [...last, load].flatMap((line) => (line === undefined ? [] : [[line, line === load ? "" : markOf(line)]]));
  });
}

/**
 * Returns what the hosts of the needed crashes recovered from, latest crash first: the last snapshot or other file that
 * each wrote as a whole, and its first read after the restart. A file that is rewritten can omit any part of the state.
 */
export function recoveryIn({ before, faults, trace }: Case): (Line | undefined)[] {
  const needed = faults.flatMap(({ places, isNeeded }) => (isNeeded ? trace[places[0]!]!.event : []));
  const crashes = recordsOf(trace, "host.kill", "host.power-loss").filter(({ event }) => needed.includes(event));
  return crashes.toReversed().flatMap(({ at, host }) => {
    const own = before.filter((line) => line.host === host);
    const earlier = own.filter((line) => line.at < at && line.timeUs > FIRST_BOOT_US);
    const rename = earlier.findLast(({ file }) => file?.verb === "rename");
    const isWriteOf = ({ at, file }: Line): boolean =>
      at < rename!.at && file?.verb === "write" && file.path === rename!.file!.path;
    const rewrite = rename ? earlier.findLast(isWriteOf) : earlier.findLast((line) => verbOf(line) === "snapshot");
    const restart = own.find((line) => line.at > at && line.loses === "memory");
    const read = own.find(
      ({ at, file }) => at > (restart?.at ?? Infinity) && file?.verb === "read" && file.bytes?.length,
    );
    return restart === undefined ? [] : [rewrite, read];
  });
}

/** True for an unsynced write that the next boot did not find, although its program had not discarded it. */
export function isLost(line: Line, lines: readonly Line[]): boolean {
  if (!line.isUnsynced || line.file?.isKept !== false) return false;
  const ofBoot = lines.filter(({ file }) => file?.boot === line.file!.boot);
  return fateOf(line, ofBoot, undefined).length === 0;
}

function verbOf(line: Line): string | undefined {
  return journalStepOf(line)?.verb;
}

/** True if the host's disk was damaged or wiped before `restart`, which can destroy even synced data. */
function isDamaged(lines: readonly Line[], restart: number): boolean {
  return lines.some(({ at, loses, data }) => at < restart && loses === "data" && !data.includes("unsynced"));
}

/** Returns the unconfirmed journal appends that survived a crash, which are those found at the end of the next load. */
function keptAppends(writes: readonly Line[], load: Line | undefined): readonly Line[] {
  const jsonOf = (line: Line | undefined): string => (line && journalStepOf(line)?.json) ?? "";
  const open = writes.filter(({ doneAt }) => doneAt === Infinity);
  const last = open.findLastIndex((_, i) => jsonOf(load).endsWith(`${open.slice(0, i + 1).map(jsonOf)}]`));
  return open.slice(0, last + 1);
}
