import { recognizeCopies } from "../../sim/copies.ts";

/** Thrown for bytes that are not a valid encoding. The message gives the offset and the cause. */
export class DecodeError extends Error {
  static {
    recognizeCopies(DecodeError, "DecodeError");
  }

  /** The position in the bytes at which decoding failed. */
  readonly offset: number;
  /**
   * Set only if the bytes are intact but unusable. A `CrdtDocument` uses "incompatible-record" for the bytes of a record
   * that it cannot combine with its own.
   */
  declare readonly code?: string;
  constructor(offset: number, message: string, code?: string) {
    super(`byte ${offset}: ${message}`);
    this.name = "DecodeError";
    this.offset = offset;
    if (code !== undefined) this.code = code;
  }
}
