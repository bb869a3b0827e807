/** The headers of HTTP/2 (RFC 7541), as far as gRPC's method and status need them. */

type Header = readonly [name: string, value: string];

/** The Huffman code is canonical, so the symbols of each length define it. Longer codes do not occur in these headers. */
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

/** Decodes the header blocks of one direction, in order. Of the static table it knows only `:path`. Throws RangeError. */
export function headerDecoder(): (block: Buffer) => ReadonlyMap<string, string> {
  // Indexes count from the newest entry, so none needs to be evicted.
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
  // `rank`: the bits so far, less the first code of their length.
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
