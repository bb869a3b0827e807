/**
 * Messages in the wire format of Protocol Buffers (https://protobuf.dev/programming-guides/encoding).
 *
 * The codec works on byte strings, as keys and values are: a nested message or a value is then appended or sliced, and
 * never copied into an array of its own.
 */
import { arrayOfBytes, type Bytes, bytesOfArray, bytesOfText, textOfBytes } from "./bytes.ts";
import { ENUMS, type EnumName, type Field, type Layout, layoutOf, type Message, type MessageName } from "./messages.ts";
import type { Values } from "./record-access.ts";
import { LENGTH, VARINT, varint, varint64, WireReader } from "./wire.ts";

export function encodeBytes<N extends MessageName>(message: N, record: Message<N>): Bytes {
  return writeMessage(layoutOf(message), record);
}

/**
 * Decodes a message from a byte string. Unknown fields are skipped, as protobuf requires. Throws DecodeError for
 * malformed input.
 */
export function decodeBytes<N extends MessageName>(message: N, bytes: Bytes): Message<N> {
  return readMessage(new WireReader(bytes), layoutOf(message)) as Message<N>;
}

/** Encodes a message as a Uint8Array, for a log, an engine or a connection. */
export function encode<N extends MessageName>(message: N, record: Message<N>): Uint8Array {
  return arrayOfBytes(encodeBytes(message, record));
}

/** Decodes a message from a Uint8Array. Throws DecodeError for malformed input. */
export function decode<N extends MessageName>(message: N, bytes: Uint8Array): Message<N> {
  return decodeBytes(message, bytesOfArray(bytes));
}

/** Encodes a message. Fields with zero values are omitted, and a list of numbers is packed into one field. */
function writeMessage({ fields, valuesOf }: Layout, record: Values): Bytes {
  const values = valuesOf(record);
  let bytes = "";
  for (const field of fields) {
    const value = values[field.place];
    if (value === field.zero) continue;
    if (!field.isList) bytes += tagged(field, hasLength(field), writeValue(field, value));
    else if (hasLength(field))
      for (const item of value as readonly unknown[]) bytes += tagged(field, true, writeValue(field, item));
    else {
      const packed = (value as readonly unknown[]).map((item) => writeValue(field, item)).join("");
      if (packed !== "") bytes += tagged(field, true, packed);
    }
  }
  return bytes;
}

function hasLength({ kind }: Field): boolean {
  return kind === "message" || kind === "bytes" || kind === "string";
}

function tagged({ number }: Field, isDelimited: boolean, bytes: Bytes): Bytes {
  return isDelimited ? varint(number * 8 + LENGTH) + varint(bytes.length) + bytes : varint(number * 8 + VARINT) + bytes;
}

function writeValue({ kind, type }: Field, value: unknown): Bytes {
  switch (kind) {
    case "int64":
    case "id":
      return varint64(value as number | string);
    case "bytes":
      return value as Bytes;
    case "message":
      return writeMessage(layoutOf(type as MessageName), value as Values);
    case "string":
      return bytesOfText(value as string);
    case "bool":
      return varint(value === true ? 1 : 0);
    case "enum":
      return varint((ENUMS[type as EnumName] as readonly unknown[]).indexOf(value));
  }
}

function readMessage(reader: WireReader, { byNumber, zeros, recordOf }: Layout): Values {
  const found = zeros.slice();
  while (reader.hasMore) {
    const tag = Number(reader.integer("a field's tag"));
    const wire = tag % 8;
    const field = byNumber[(tag - wire) / 8];
    if (field === undefined) reader.skip(wire);
    else if (!field.isList) found[field.place] = readValue(reader, field, wire);
    else {
      // Create a new list before adding items, because the default empty list is shared by all messages.
      if (found[field.place] === field.zero) found[field.place] = [];
      readItems(reader, field, wire, found[field.place] as unknown[]);
    }
  }
  return recordOf(found);
}

function readItems(reader: WireReader, field: Field, wire: number, items: unknown[]): void {
  if (wire !== LENGTH || hasLength(field)) {
    items.push(readValue(reader, field, wire));
    return;
  }
  const packed = reader.inner(field.name);
  while (packed.hasMore) items.push(readValue(packed, field, VARINT));
}

function readValue(reader: WireReader, field: Field, wire: number): unknown {
  const { kind, type, name } = field;
  if (wire !== (hasLength(field) ? LENGTH : VARINT)) reader.fail(`${name} has wire type ${wire}.`);
  switch (kind) {
    case "int64":
      return Number(reader.integer(name));
    case "bytes":
      return reader.bytes(name);
    case "message":
      return readMessage(reader.inner(name), layoutOf(type as MessageName));
    case "id":
      return String(reader.integer(name));
    case "string":
      return textOfBytes(reader.bytes(name));
    case "bool":
      return Number(reader.integer(name)) !== 0;
    case "enum": {
      const place = reader.integer(name);
      return ENUMS[type as EnumName][Number(place)] ?? reader.fail(`${name} is ${place}, which no ${type} is.`);
    }
  }
}
