/** The Redis commands that treat a string as bits. Bit 0 is the highest bit of the first byte. */
import { type Call, type Commands, reads, writes } from "../command.ts";
import { RedisError, syntaxError } from "../errors.ts";
import { integerOf } from "../numbers.ts";
import { checkSize } from "./strings.ts";

export const BITMAPS: Commands = {
  getbit: reads(3, ({ db }, [key, offset]) => {
    const index = offsetOf(offset!);
    return bitAt(db.find("string", key!) ?? "", index);
  }),
  setbit: writes(4, ({ db }, [key, offset, value]) => {
    const index = offsetOf(offset!);
    if (value !== "0" && value !== "1") throw new RedisError("ERR bit is not an integer or out of range");
    const place = index >>> 3;
    checkSize(place + 1);
    const before = db.find("string", key!) ?? "";
    const old = bitAt(before, index);
    if (old === Number(value) && place < before.length) return old;
    const text = before.padEnd(place + 1, "\0");
    const byte = text.charCodeAt(place) ^ ((old ^ Number(value)) << (7 - (index & 7)));
    db.replace(key!, text.slice(0, place) + String.fromCharCode(byte) + text.slice(place + 1));
    return old;
  }),
  bitcount: reads(-2, countBits),
};

function offsetOf(text: string): number {
  const invalid = (): RedisError => new RedisError("ERR bit offset is not an integer or out of range");
  const offset = integerOf(text, invalid);
  if (offset < 0 || offset >= 2 ** 32) throw invalid();
  return offset;
}

function bitAt(text: string, index: number): number {
  return (text.charCodeAt(index >>> 3) >> (7 - (index & 7))) & 1;
}

function countBits({ db }: Call, [key, ...range]: readonly string[]): number {
  const text = db.find("string", key!);
  if (text === undefined) return 0;
  if (range.length === 1 || range.length > 3) throw syntaxError();
  const [from = "0", to = "-1", unit = "byte"] = range;
  const [start, end] = [integerOf(from), integerOf(to)];
  if (start < 0 && end < 0 && start > end) return 0;
  if (!/^(?:bit|byte)$/i.test(unit)) throw syntaxError();
  const width = /^bit$/i.test(unit) ? 1 : 8;
  const indexOf = (place: number): number => (place < 0 ? Math.max(0, place + (8 * text.length) / width) : place);
  const limit = Math.min(8 * text.length, (indexOf(end) + 1) * width);
  let count = 0;
  for (let index = indexOf(start) * width; index < limit; index++) count += bitAt(text, index);
  return count;
}
