/** Labels the records in membership's files with the kind of file that they belong to. */

/**
 * Prefixes a payload with one byte for its kind of file. A frame that a disk wrote to the wrong place has a valid
 * checksum and may even decode, so only this byte shows that it belongs elsewhere.
 */
export function labelled(kind: number, payload: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(1 + payload.length);
  bytes[0] = kind;
  bytes.set(payload, 1);
  return bytes;
}

/** Returns the payload without its leading kind byte, or null if that byte is not `kind`. */
export function unlabelled(kind: number, bytes: Uint8Array): Uint8Array | null {
  return bytes[0] === kind ? bytes.subarray(1) : null;
}

/** The kind bytes of membership's files. They are stored on disk, so they must never change. */
export const FILE_KIND = { epoch: 0xe1, kv: 0xe2 } as const;
