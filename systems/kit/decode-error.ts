/** Thrown for bytes that are not a valid encoding. The message gives the offset and the cause. */
export class DecodeError extends Error {
  readonly offset: number;
  constructor(offset: number, message: string) {
    super(`byte ${offset}: ${message}`);
    this.name = "DecodeError";
    this.offset = offset;
  }
}
