/** Finds the steps in which the suspected hosts wrote, replaced, discarded or loaded the key of a violation. */
import { recordsOf } from "../../../sim/trace-records.ts";
import { nodeRecordsBefore } from "../../trace/causes.ts";
import { isDistinctive } from "../focus/carriers.ts";
import { hasValue } from "../lines/file-lines.ts";
import { journalStepOf } from "../lines/journal-lines.ts";
import { hasName, type Line } from "../lines/line.ts";
import { groupedBy } from "../state/schemas.ts";
import { fateOf } from "./file-steps.ts";
import type { Case, Found } from "./rules.ts";

/** What one host did with the violation's key: the steps that stored it, and the steps that discarded a stored copy. */
type History = { readonly host: string; readonly stores: readonly Line[]; readonly drops: readonly Drop[] };
type Drop = readonly [discarding: Line, ...context: (Line | undefined)[]];

/** Maximum number of steps shown that store the key, for the first and the second host of `historiesOf`. */
const STORES_MAX: readonly number[] = [10, 4];
const DROPS_MAX = 2;
const VALUES_MAX = 16;
/** A file that is emptied and written again within this time counts as rewritten in place. */
const REWRITE_US = 100_000;
/** Writes within this time of the run's start count as a host's initial state, and not as a rewrite of its data. */
const FIRST_BOOT_US = 50_000;

/** Returns the first steps in which each host discarded the key or a lost value, with the writes around them. */
export function dropsIn(failed: Case): Found[] {
  const distinct = ({ drops }: History): Drop[] => [...new Map(drops.map((drop) => [drop[0], drop])).values()];
  return historiesOf(failed).flatMap((history) => distinct(history).slice(0, DROPS_MAX).flat());
}

/** Returns the steps that stored the key, latest first, and then the steps that loaded data after a crash. */
export function keyHistoryOf(failed: Case): Found[] {
  const stores = historiesOf(failed).flatMap(({ stores }, i) => stores.slice(-STORES_MAX[i]!).reverse());
  return [...stores, ...recoveryIn(failed)];
}

/**
 * Returns the histories of up to two of these hosts, in this order: the first to discard the key, the first to store a
 * value that was later lost, and the one that returned the wrong result.
 */
function historiesOf({ before, focus, trails, causal, end }: Case): History[] {
  const { keys, written, until } = focus;
  const ofKeys = [...written].filter(([, write]) => write.call < until && write.keys.some((key) => keys.includes(key)));
  const others = ofKeys.sort(([, x], [, y]) => y.call - x.call).map(([value]) => value);
  const names = [...keys, ...[...new Set([...focus.values, ...others])].filter(isDistinctive).slice(0, VALUES_MAX)];
  const missed = trails.flatMap(({ value, isMissing }) => (isMissing ? value : []));
  const histories = [...groupedBy(before, ({ host }) => host)].map(([host, lines]): History => {
    const stores = lines.filter((line) => isStoreOf(names, line));
    const drops = [stores, ...missed.map((value) => stores.filter((line) => isStoreOf([value], line)))];
    return { host, stores, drops: drops.flatMap((some) => dropsAfter(some, lines)).sort(([x], [y]) => x.at - y.at) };
  });
  const earliest = (placeOf: (history: History) => Line | undefined): History | undefined =>
    histories.filter(placeOf).sort((x, y) => placeOf(x)!.at - placeOf(y)!.at)[0];
  const [responder] = end === null ? [] : [...nodeRecordsBefore(causal, end), end].map((at) => causal.trace[at]!.host);
  const suspects = new Set([
    earliest(({ drops }) => drops[0]?.[0]),
    earliest(({ stores }) => stores.find((line) => isStoreOf(missed, line))),
    histories.find(({ host }) => host === responder),
  ]);
  return [...suspects].filter((history) => history !== undefined).slice(0, STORES_MAX.length);
}

/** True if the line writes one of `names` to a file or a journal, or reports a change of state with one of them. */
function isStoreOf(names: readonly string[], line: Line): boolean {
  const { file, data, sort, changes } = line;
  if (file?.verb !== "write") {
    const isStore = sort === "observation" ? changes !== undefined : (journalStepOf(line)?.verb ?? "load") !== "load";
    return isStore && names.some((name) => hasName(data, name));
  }
  // Search the path as well as the content, because a store may keep each key in a file that is named after it.
  const text = `${file.path} ${Buffer.from(file.bytes).toString()}`;
  return names.some((name) => (sort === "file" ? hasValue : hasName)(text, name));
}

/** Returns the steps among a host's `lines` that discard what one of its `stores` wrote, before the next store. */
function dropsAfter(stores: readonly Line[], lines: readonly Line[]): Drop[] {
  const writes = stores.filter(({ sort }) => sort !== "observation");
  return writes.flatMap((write, i): Drop[] => {
    const next = writes[i + 1];
    const between = lines.slice(lines.indexOf(write), next && lines.indexOf(next));
    const folder = journalStepOf(write)?.folder;
    const isSnapshot = (line: Line): boolean => isStep(line, "snapshot") && journalStepOf(line)!.folder === folder;
    const drop = folder === undefined ? fateOf(write, between, undefined).at(-1) : between.slice(1).find(isSnapshot);
    if (drop === undefined) return [];
    if (drop.file === undefined || drop.file.verb === "write") return [[drop, write]];
    const isRewrite = ({ at, file, timeUs }: Line): boolean =>
      at > drop.at && file?.verb === "write" && file.path === drop.file!.path && timeUs <= drop.timeUs + REWRITE_US;
    // Also show the write and rename of the file that replaces the discarded one, as a snapshot replaces a log.
    const earlier = between.filter(({ at }) => at <= drop.at);
    const [written = earlier.findLast(({ file }) => file?.verb === "write" && file.path !== drop.file!.path), rename] =
      lastRewriteIn(earlier);
    return next && isRewrite(next) ? [] : [[drop, write, written, rename, lines.find(isRewrite)]];
  });
}

/**
 * For each crash that the failure depends on, latest first, returns the host's first load of data after its restart,
 * and its last snapshot or rewrite of a file before the crash. These are shown even if they lack the key, because a
 * rewrite can lose other state, such as a counter.
 */
function recoveryIn({ before, faults, trace }: Case): Found[] {
  const needed = faults.flatMap(({ places, isNeeded }) => (isNeeded ? trace[places[0]!]!.event : []));
  const crashes = recordsOf(trace, "host.kill", "host.power-loss").filter(({ event }) => needed.includes(event));
  return crashes.toReversed().flatMap(({ at, host }) => {
    const own = before.filter((line) => line.host === host);
    const isLoad = (line: Line): boolean =>
      line.file?.verb === "read" ? Boolean(line.file.bytes?.length) : isStep(line, "load");
    const load = own.find((line) => line.at > at && isLoad(line));
    const earlier = own.filter((line) => line.at < at && line.timeUs > FIRST_BOOT_US);
    return load === undefined ? [] : [load, lastRewriteIn(earlier)[0]];
  });
}

/** Returns the last write to a file that was then renamed, and that rename. Without a rename, returns the last snapshot. */
function lastRewriteIn(lines: readonly Line[]): (Line | undefined)[] {
  const rename = lines.findLast(({ file }) => file?.verb === "rename");
  if (rename === undefined) return [lines.findLast((line) => isStep(line, "snapshot"))];
  const isItsWrite = ({ at, file }: Line): boolean =>
    at < rename.at && file?.verb === "write" && file.path === rename.file!.path;
  return [lines.findLast(isItsWrite), rename];
}

function isStep(line: Line, verb: "snapshot" | "load"): boolean {
  return journalStepOf(line)?.verb === verb;
}
