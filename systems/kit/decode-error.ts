/** Thrown for bytes that are not a valid encoding. The message gives the offset and the cause. */
export class DecodeError extends Error {
  /** The position in the bytes at which decoding failed. */
  readonly offset: number;
  constructor(offset: number, message: string) {
    super(`byte ${offset}: ${message}`);
    this.name = "DecodeError";
    this.offset = offset;
  }
}
