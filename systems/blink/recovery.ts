/**
 * Recovers a B-link database: reads the page table's snapshot, replays the complete atomic groups that follow it in the
 * log, and makes the result durable.
 */
import { makeDirectory } from "../storage/make-directory.ts";
import type { OpenRecord } from "../../checkers/blink/record.ts";
import type { File } from "../../sim/host.ts";
import type { Context } from "./context.ts";
import { corruption, readRange, replaceFile, withFile } from "./files.ts";
import { FIRST_ADDRESS, Log, segmentName } from "./log.ts";
import { endsGroup, HEADER_BYTES, isIntact, kindOf, lengthAt, SEAL } from "./record.ts";
import { encodeSnapshot, readSnapshot, SNAPSHOT, type Snapshot, snapshotBytes } from "./snapshot.ts";
import { Table } from "./table.ts";
import { createWatermark, WATERMARK, Watermark } from "./watermark.ts";

const SEGMENT_NAME = /^[0-9a-f]{12}\.log$/;

type OpenSegment = { readonly start: number; readonly file: File };

export type Recovered = {
  readonly log: Log;
  readonly table: Table;
  readonly snapshotAddress: number;
  readonly snapshotBytes: number;
};

export async function recover(context: Context): Promise<Recovered> {
  const files: File[] = [];
  try {
    return await recoverWith(context, async (name) => {
      files.push(await context.host.disk.open(context.pathOf(name)));
      return files.at(-1)!;
    });
  } catch (error) {
    await Promise.allSettled(files.map((file) => file.close()));
    throw error;
  }
}

async function recoverWith(context: Context, open: (name: string) => Promise<File>): Promise<Recovered> {
  const { disk } = context.host;
  const starts = await prepare(context);
  const snapshot = await readSnapshot(context);
  const { table } = snapshot;
  const storedBytes = snapshotBytes(table);
  const watermark = new Watermark(context, await open(WATERMARK));
  const synced = await watermark.read();
  // Keep only the segments that are still needed. A crash can bring back older, deleted ones, with gaps between them.
  const oldest = table.oldest(snapshot.address);
  const needed = starts.filter((_, i) => i === starts.length - 1 || starts[i + 1]! > oldest);
  if (oldest < (needed[0] ?? snapshot.address)) throw corruption(`${context.directory} lacks a segment.`);
  const segments: OpenSegment[] = [];
  for (const start of needed) segments.push({ start, file: await open(segmentName(start)) });

  const { end, seals } = await replay(context, snapshot, segments);
  if (synced.isTorn) context.reached("torn-watermark");
  const durable = synced.isTorn ? seals.find((seal) => seal > synced.address) : synced.address;
  if (durable === undefined || end < durable)
    throw corruption(`The log in ${context.directory} is damaged at address ${end}, which had been synced.`);

  // Durably delete the segments beyond the recovered end, before new records reuse their addresses.
  while (segments.length > 0 && segments.at(-1)!.start > end) await segments.pop()!.file.close();
  for (const start of starts)
    if (!segments.some((segment) => segment.start === start)) await disk.unlink(context.pathOf(segmentName(start)));
  await disk.syncDir(context.directory);
  for (const [i, { start, file }] of segments.entries()) {
    const stop = segments[i + 1]?.start ?? end;
    if (stop === end) await file.truncate(end - start);
    // Rewrite the bytes above the watermark. After a failed sync they may be readable, yet no later sync would store
    // them.
    const from = Math.max(start, durable);
    if (from < stop) await file.write(from - start, await readRange(file, from - start, stop - from));
    if (from < stop || stop === end) await file.sync();
  }
  context.host.channel<OpenRecord>("blink-open").publish({ directory: context.directory, end });
  const log = new Log(context, watermark, segments, end);
  await log.sync();
  return { log, table, snapshotAddress: snapshot.address, snapshotBytes: storedBytes };
}

/** Creates the database if there is none. Returns the first addresses of its segments, in order. */
async function prepare(context: Context): Promise<number[]> {
  const { disk } = context.host;
  const names = await disk.list(context.directory).catch(async () => {
    await makeDirectory(disk, context.directory);
    return await disk.list(context.directory);
  });
  const starts = names.filter((name) => SEGMENT_NAME.test(name)).map((name) => Number.parseInt(name, 16));
  if (names.includes(SNAPSHOT)) {
    if (!names.includes(WATERMARK)) throw corruption(`${context.pathOf(WATERMARK)} is missing.`);
    // The rename of the snapshot must be durable before the segments that it has made obsolete are deleted.
    await disk.syncDir(context.directory);
    return starts;
  }
  if (starts.length > 0) throw corruption(`${context.pathOf(SNAPSHOT)} is missing.`);
  if (names.includes(WATERMARK)) {
    // An interrupted creation leaves the watermark at its initial address. A higher one means that files were lost.
    const { address } = await withFile(disk.open(context.pathOf(WATERMARK)), (file) =>
      new Watermark(context, file).read(),
    );
    if (address > FIRST_ADDRESS) throw corruption(`${context.pathOf(SNAPSHOT)} and the log are missing.`);
  }
  await makeDirectory(disk, context.directory);
  await createWatermark(context, FIRST_ADDRESS);
  await replaceFile(context, SNAPSHOT, encodeSnapshot(context, { table: new Table(), address: FIRST_ADDRESS }));
  return starts;
}

/**
 * Applies the log to the snapshot's page table. Returns the end address of the last complete group, and that of each
 * SEAL record.
 */
async function replay(
  context: Context,
  { table, address }: Snapshot,
  segments: readonly OpenSegment[],
): Promise<{ readonly end: number; readonly seals: readonly number[] }> {
  const seals: number[] = [];
  let end = address;
  for (const [i, { start, file }] of segments.entries()) {
    if (start > end) break;
    if (i + 1 < segments.length && segments[i + 1]!.start <= end) continue;
    const rest = (await file.size()) - (end - start);
    if (rest < 0) throw corruption(`${file.path} is too short.`);
    const bytes = await readRange(file, end - start, rest);
    const first = end;
    let group: Uint8Array[] = [];
    for (let at = 0; at + HEADER_BYTES <= bytes.length; ) {
      const record = bytes.subarray(at, at + lengthAt(bytes, at));
      if (!isIntact(context, record, first + at)) break;
      at += record.length;
      group.push(record);
      if (!endsGroup(record)) continue;
      for (const each of group) {
        table.apply(each, end);
        end += each.length;
      }
      group = [];
      if (kindOf(record) === SEAL) seals.push(end);
    }
    if (end < first + bytes.length) context.reached("torn-tail");
  }
  return { end, seals };
}
