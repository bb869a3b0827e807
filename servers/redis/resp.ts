/** Parses and encodes RESP2 and RESP3, the protocol of Redis. */

export type RespValue<Leaf> = Leaf | null | RespValue<Leaf>[];

/** The functions that convert the scalar values of a RESP message. */
export type RespLeaves<Leaf> = {
  /**
   * Converts a single-line value. It also receives a line with an unknown type or an invalid length, or one that is
   * nested too deeply.
   */
  readonly line: (type: string, text: string) => Leaf;
  readonly bulk: (bytes: Buffer) => Leaf;
};

export function commandOf(words: readonly string[], encoding: BufferEncoding = "utf8"): string {
  return `*${words.length}\r\n${words.map((word) => `$${Buffer.byteLength(word, encoding)}\r\n${word}\r\n`).join("")}`;
}

/**
 * Parses the RESP value at `start`, and returns it with its end offset, or undefined while it is incomplete. A map
 * becomes a flat list.
 */
export function respAt<Leaf>(
  bytes: Buffer,
  start: number,
  leaves: RespLeaves<Leaf>,
  depthMax: number = Infinity,
): { readonly value: RespValue<Leaf>; readonly end: number } | undefined {
  const lineEnd = bytes.indexOf("\r\n", start);
  if (lineEnd < 0) return undefined;
  const type = String.fromCharCode(bytes[start]!);
  const line = bytes.toString("utf8", start + 1, lineEnd);
  let end = lineEnd + 2;
  if (type === "_" || (line === "-1" && "$*".includes(type))) return { value: null, end };
  if (!"$=!*%~>|".includes(type) || !/^\d+$/.test(line) || depthMax < 0) return { value: leaves.line(type, line), end };
  const count = Number(line);
  if ("$=!".includes(type)) {
    if (end + count + 2 > bytes.length) return undefined;
    return { value: leaves.bulk(bytes.subarray(end, end + count)), end: end + count + 2 };
  }
  const items: RespValue<Leaf>[] = [];
  while (items.length < (type === "%" ? 2 * count : count)) {
    const item = respAt(bytes, end, leaves, depthMax - 1);
    if (item === undefined) return undefined;
    items.push(item.value);
    end = item.end;
  }
  return { value: items, end };
}

/** Returns RESP converters that turn integers into numbers, and all other scalars into strings. */
export function plainLeaves(encoding: BufferEncoding): RespLeaves<string | number> {
  return { line: (type, text) => (type === ":" ? Number(text) : text), bulk: (bytes) => bytes.toString(encoding) };
}
