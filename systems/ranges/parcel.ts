/** The body of a request or a response. Within one node it is checked and measured, but not encoded. */
import { decode, encode, type Shape } from "../kit/shape.ts";

/** Neither side may change the value. */
export class Parcel<T = unknown> {
  readonly shape: Shape<T>;
  readonly value: T;
  /** That of its encoding. */
  readonly length: number;

  /** Throws RangeError for a value that does not have the shape. */
  constructor(shape: Shape<T>, value: T) {
    this.shape = shape;
    this.value = value;
    this.length = shape.size(value);
  }
}

export type Body = Uint8Array | Parcel;

export function bytesOf(body: Body): Uint8Array {
  return body instanceof Parcel ? encode(body.shape, body.value) : body;
}

/** Throws DecodeError. */
export function unpack<T>(shape: Shape<T>, body: Body): T {
  return body instanceof Parcel && body.shape === shape ? (body.value as T) : decode(shape, bytesOf(body));
}
