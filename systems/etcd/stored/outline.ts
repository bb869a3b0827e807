/**
 * An event's outline is its length, followed by the encoded event without its value. A boot rebuilds the index from
 * outlines alone.
 */
import { ByteReader, ByteWriter } from "../../kit/bytes.ts";
import type { EngineEntry } from "../../storage/engine.ts";
import type { Bytes } from "../bytes.ts";

/**
 * The protobuf tags of Event.kv, KeyValue.key and KeyValue.value. All fields between the key and the value are varints.
 */
const KV = 0x12;
const KEY = 0x0a;
const VALUE = 0x2a;
/** Space for the two varint lengths that an outline contains. */
const LENGTHS_BYTES = 10;

/**
 * Returns the outline of an encoded Event that has no `prev_kv`. It edits the bytes directly, because decoding would
 * copy the value.
 */
export function outlineOf(event: Uint8Array): Uint8Array {
  const reader = new ByteReader(event);
  while (reader.byte() !== KV) reader.uint("the type");
  const typeEnd = reader.offset - 1;
  const kvBytes = reader.uint("the length of the record");
  const kvStart = reader.offset;
  let valueStart = event.length;
  let valueEnd = event.length;
  while (reader.remaining > 0) {
    const start = reader.offset;
    const tag = reader.byte();
    if (tag > VALUE) break;
    if (tag === KEY) reader.blob("the key");
    else if (tag !== VALUE) reader.uint("a revision");
    else {
      const length = reader.uint("the length of the value");
      [valueStart, valueEnd] = [start, reader.offset + length];
      break;
    }
  }
  const writer = new ByteWriter(event.length - (valueEnd - valueStart) + LENGTHS_BYTES);
  writer.uint(event.length);
  for (let at = 0; at <= typeEnd; at++) writer.byte(event[at]!);
  writer.uint(kvBytes - (valueEnd - valueStart));
  for (let at = kvStart; at < valueStart; at++) writer.byte(event[at]!);
  for (let at = valueEnd; at < event.length; at++) writer.byte(event[at]!);
  return writer.finish();
}

export function entryOfOutline(key: Bytes, outline: Uint8Array): EngineEntry {
  const reader = new ByteReader(outline);
  const bytes = reader.uint("the length of an event");
  return { key, value: reader.raw(reader.remaining), bytes };
}
