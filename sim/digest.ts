/**
 * The digest of a run: a 64-bit hash of every event, computed in two 32-bit lanes without floating point.
 *
 * It is not cryptographic. It only needs to distinguish runs that differ by accident.
 */
import { avalanche } from "./hash.ts";

export class Digest {
  #a = 0x243f6a88;
  #b = 0x85a308d3 | 0;
  #length = 0;

  /** Mixes one 32-bit integer into the digest. */
  word(value: number): void {
    const w = value | 0;
    const a = Math.imul(this.#a ^ w, 0x9e3779b1);
    this.#a = (a << 13) | (a >>> 19);
    const b = Math.imul((this.#b + w) | 0, 0x85ebca77) ^ this.#a;
    this.#b = (b << 17) | (b >>> 15);
    this.#length = (this.#length + 1) | 0;
  }

  /** Mixes an integer of up to 53 bits into the digest. */
  wide(value: number): void {
    this.word(value | 0);
    this.word((value / 4294967296) | 0);
  }

  text(value: string): void {
    this.word(value.length);
    for (let i = 0; i < value.length; i++) this.word(value.charCodeAt(i));
  }

  /** Returns the current digest as 16 hexadecimal digits. */
  hex(): string {
    const a = avalanche(this.#a ^ this.#length);
    const b = avalanche(this.#b ^ a);
    return a.toString(16).padStart(8, "0") + b.toString(16).padStart(8, "0");
  }
}
