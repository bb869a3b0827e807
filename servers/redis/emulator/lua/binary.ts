/** Converts numbers to and from big-endian byte strings, for the Lua libraries `cmsgpack` and `struct`. */
export type NumberFormat = { readonly kind: "signed" | "unsigned" | "float"; readonly size: number };

export function packNumber(value: number, { kind, size }: NumberFormat): string {
  const bytes = Buffer.alloc(size);
  if (kind === "float") bytes[size === 4 ? "writeFloatBE" : "writeDoubleBE"](value);
  else if (Number.isFinite(value))
    bytes.write(
      BigInt.asUintN(8 * size, BigInt(Math.trunc(value)))
        .toString(16)
        .padStart(2 * size, "0"),
      "hex",
    );
  return bytes.toString("latin1");
}

export function unpackNumber(text: string, kind: NumberFormat["kind"]): number {
  const bytes = Buffer.from(text, "latin1");
  if (kind === "float") return bytes.length === 4 ? bytes.readFloatBE() : bytes.readDoubleBE();
  const value = BigInt(`0x0${bytes.toString("hex")}`);
  return Number(kind === "signed" ? BigInt.asIntN(8 * bytes.length, value) : value);
}
