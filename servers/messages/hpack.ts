/** Decodes HTTP/2 headers (HPACK, RFC 7541), only as far as is needed to read a gRPC call's method and status. */

type Header = readonly [name: string, value: string];

/**
 * The symbols of HPACK's Huffman code, by code length in bits. This defines the code, because it is canonical. Longer
 * codes do not occur in gRPC's headers.
 */
const SYMBOLS: { readonly [bits: number]: string } = {
  5: "012aceiost",
  6: " %-./3456789=A_bdfghlmnpru",
  7: ":BCDEFGHIJKLMNOPQRSTUVWYjkqvwxyz",
  8: "&*,;XZ",
  10: '!"()?',
  11: "'+|",
  12: "#>",
  13: "\0$@[]~",
  14: "^}",
  15: "<`{",
};
const STATIC_ENTRIES = 61;
const STATIC_PATHS = [4, 5];

/**
 * Returns a decoder for the header blocks of one direction of a connection, which must be passed in order. Of HPACK's
 * static table, the decoder knows only `:path`. It throws RangeError for an invalid block.
 */
export function headerDecoder(): (block: Buffer) => ReadonlyMap<string, string> {
  // HPACK's dynamic table. Indexes count from the newest entry, so old entries never need to be evicted.
  const table: Header[] = [];
  const entry = (index: number): Header =>
    (index > STATIC_ENTRIES ? table.at(STATIC_ENTRIES - index) : undefined) ?? [
      STATIC_PATHS.includes(index) ? ":path" : "",
      "",
    ];
  return (block) => {
    let at = 0;
    const integer = (prefixMax: number): number => {
      let value = block.readUInt8(at++) & prefixMax;
      for (let scale = 1, hasMore = value === prefixMax; hasMore; scale *= 128) {
        hasMore = block.readUInt8(at) > 127;
        value += (block[at++]! & 127) * scale;
      }
      return value;
    };
    const text = (): string => {
      const isCoded = block.readUInt8(at) > 127;
      const length = integer(127);
      const bytes = block.subarray(at, at + length);
      at += length;
      return isCoded ? huffmanText(bytes) : bytes.toString("latin1");
    };
    const headers = new Map<string, string>();
    while (at < block.length) {
      const first = block[at]!;
      if (first >= 128) headers.set(...entry(integer(127)));
      else if (first >> 5 === 1) integer(31);
      else {
        const index = integer(first >= 64 ? 63 : 15);
        const header: Header = [index === 0 ? text() : entry(index)[0], text()];
        if (first >= 64) table.push(header);
        headers.set(...header);
      }
    }
    return headers;
  };
}

function huffmanText(bytes: Buffer): string {
  let text = "";
  // `rank` is the value of the bits read so far, minus the first Huffman code of that length.
  let rank = 0;
  let bits = 0;
  for (let i = 0; i < bytes.length * 8; i++) {
    rank = 2 * rank + ((bytes[i >> 3]! >> (7 - (i & 7))) & 1);
    const symbols = SYMBOLS[++bits] ?? "";
    if (rank >= symbols.length) rank -= symbols.length;
    else [text, rank, bits] = [text + symbols[rank], 0, 0];
  }
  return text;
}
