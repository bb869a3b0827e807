import { recognizeCopies } from "../../sim/copies.ts";

/** Thrown for bytes that are not a valid encoding. The message gives the offset and the cause. */
export class DecodeError extends Error {
  static {
    recognizeCopies(DecodeError, "DecodeError");
  }

  /** The position in the bytes at which decoding failed. */
  readonly offset: number;
  /**
   * An error code, set only if the bytes are intact but unusable. For example, a `CrdtDocument` sets
   * "incompatible-record" if it cannot merge a decoded record with its own record.
   */
  declare readonly code?: string;
  constructor(offset: number, message: string, code?: string) {
    super(`byte ${offset}: ${message}`);
    this.name = "DecodeError";
    this.offset = offset;
    if (code !== undefined) this.code = code;
  }
}
