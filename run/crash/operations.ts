/** Describes a crash as the operations before it, and which of them reached the disk. */
import { type CrashStates, type Fates, KEPT, LOST } from "../../sim/disk/crash-states.ts";
import type { FileData } from "../../sim/disk/file-data.ts";
import type { NameOperation } from "../../sim/disk/names.ts";
import type { Entry } from "./boot.ts";
import { type CrashChoice, CrashPoint, isOperation } from "./points.ts";
import type { Crash, CrashOperation } from "./report.ts";

type Fate = CrashOperation["fate"];
type DataChange = Entry & { readonly verb: "write" | "truncate" };

/**
 * Lists the operations before a crash, each with whether it reached the disk. If the previous boot was killed, its
 * operations come first, because this crash can still lose its unsynced data.
 */
export function describeCrash({ recording, position, fates }: CrashChoice, sectorBytes: number): Crash {
  const entries: Entry[] = [];
  const nameOperations = new Map<Entry, NameOperation>();
  const lastSyncs = new Map<number, number>();
  const point = new CrashPoint(recording, sectorBytes, (entry, { files }) => {
    if (!isOperation(entry)) return;
    entries.push(entry);
    if (entry.verb === "sync" && entry.flush === undefined) lastSyncs.set(entry.node, entries.length);
    else if (entry.verb !== "note" && !("node" in entry)) nameOperations.set(entry, files.names.waiting.at(-1)!);
  });
  const inherited = entries.length;
  const { states, replay } = point.moveTo(position);
  const lost = new Set(
    states.unsynced.flatMap((item, i) => (item.kind === "name" && fates?.[i] ? item.operation : [])),
  );
  const fateOf = (entry: Entry, index: number): Fate => {
    if (entry.verb === "note") return "note";
    const operation = nameOperations.get(entry);
    if (operation?.state === "waiting") return lost.has(operation) ? "lost" : "kept";
    if (entry.verb !== "write" && entry.verb !== "truncate") return "synced";
    if (index < (lastSyncs.get(entry.node) ?? 0)) return "synced";
    const node = replay.nodes[entry.node]!;
    return fates === null || node.isDirectory ? "kept" : dataFate(entry, node.data, states, fates);
  };
  const operations = entries.map((entry, i): CrashOperation => {
    const site = "site" in entry ? entry.site : undefined;
    const boot = recording.start.incarnation - (i < inherited ? 1 : 0);
    return { boot, text: textOf(entry), fate: fateOf(entry, i), ...(site === undefined ? {} : { site }) };
  });
  const files = point.state(fates).image.flatMap(({ path, bytes }) => (bytes ? { path, size: bytes.length } : []));
  return { kind: fates === null ? "kill" : "power-loss", operations, files };
}

function dataFate(change: DataChange, data: FileData, { unsynced }: CrashStates, fates: Fates): Fate {
  const index = unsynced.findIndex((item) => item.kind === "length" && item.data === data);
  const item = unsynced[index];
  if (item?.kind !== "length") return "kept";
  const length = item.lengths[fates[index]!]!;
  if (change.verb === "truncate") return fates[index] === LOST ? "lost" : "kept";
  const from = change.offset;
  const to = Math.min(change.offset + change.bytes.length, data.size);
  if (from >= to) return "kept";
  if (from >= length) return "lost";
  const found = new Set(to > length ? [LOST] : []);
  for (let i = index + 1; ; i++) {
    const sector = unsynced[i];
    if (sector?.kind !== "sector") break;
    if (sector.span[0] < Math.min(to, length) && sector.span[1] > from) found.add(fates[i]!);
  }
  if (Math.max(KEPT, ...found) > LOST) return "torn";
  return found.size > 1 ? "partial" : found.has(LOST) ? "lost" : "kept";
}

function textOf(entry: Entry): string {
  switch (entry.verb) {
    case "note":
      return typeof entry.note === "string" ? entry.note : JSON.stringify(entry.note);
    case "rename":
      return `rename ${entry.path} to ${entry.to}`;
    case "write":
      return `write ${entry.path}, ${entry.bytes.length} ${entry.bytes.length === 1 ? "byte" : "bytes"} at ${entry.offset}`;
    case "truncate":
      return `truncate ${entry.path} to ${entry.length}`;
    case "syncDir":
      return `sync directory ${entry.path}`;
    default:
      return `${entry.verb} ${entry.path}`;
  }
}
