/** The body of a request or response. A body that stays within one node is validated and measured, but not encoded. */
import { decode, encode, type Shape } from "../kit/shape.ts";

/**
 * An unencoded message body, passed by reference within a node. Neither the sender nor the receiver may mutate its
 * value.
 */
export class LocalBody<T = unknown> {
  readonly shape: Shape<T>;
  readonly value: T;
  /** The length in bytes that the value would have if it were encoded. */
  readonly length: number;

  /** Throws RangeError if the value does not match the shape. */
  constructor(shape: Shape<T>, value: T) {
    this.shape = shape;
    this.value = value;
    this.length = shape.size(value);
  }
}

export type Body = Uint8Array | LocalBody;

export function bytesOf(body: Body): Uint8Array {
  return body instanceof LocalBody ? encode(body.shape, body.value) : body;
}

/** Returns the value of a message body, decoding it if necessary. Throws DecodeError. */
export function unpack<T>(shape: Shape<T>, body: Body): T {
  return body instanceof LocalBody && body.shape === shape ? (body.value as T) : decode(shape, bytesOf(body));
}
