/**
 * Encodes and decodes a state in pieces, so that neither the whole encoding is in memory nor the thread is blocked for
 * long. The work between two pauses is bounded by a size and not by time, so that runs stay deterministic.
 */
import { ByteReader, concatenate } from "../kit/bytes.ts";
import { DecodeError } from "../kit/decode-error.ts";
import type { Knob } from "../kit/knob.ts";

/** Converts the state to and from the bytes of a snapshot. */
export type StateCodec<State> = { encode(state: State): Uint8Array; decode(bytes: Uint8Array): State };

/**
 * A decoder in progress. Each `yield` lets its caller pause, and evaluates to the next piece of the input, or to null
 * from the end of the input on. The input may be split at any byte.
 */
export type Decoding<T> = Generator<undefined, T, Uint8Array | null>;

export type PieceCodec<State> = {
  /** True if the state may change while the pieces of `encode` are being read, without affecting those pieces. */
  readonly isIsolated: boolean;
  /** Returns the encoding in pieces of about `pieceBytes`. It may yield an empty piece to let the caller pause. */
  encode(state: State, pieceBytes: number): Iterable<Uint8Array>;
  decode(input: PieceReader): Decoding<State>;
};

/** The default and maximum size of one piece of an encoded state. */
export const PIECE_BYTES: Knob = { value: 262_144 };

/** Converts a piecewise codec to one that encodes or decodes the whole state in one call, in the same format. */
export function wholeCodec<State>(codec: PieceCodec<State>): StateCodec<State> {
  return {
    encode: (state) => concatenate([...codec.encode(state, PIECE_BYTES.value)]),
    decode: (bytes) => decodeAtOnce(codec.decode(new PieceReader()), [bytes]),
  };
}

export function decodeAtOnce<T>(decoding: Decoding<T>, pieces: readonly Uint8Array[]): T {
  let step = decoding.next();
  for (let i = 0; step.done !== true; i++) step = decoding.next(pieces[i] ?? null);
  return step.value;
}

/** The part of a decoder's input that has arrived. The bytes before `offset` are consumed. */
export class PieceReader {
  bytes: Uint8Array = new Uint8Array(0);
  offset: number = 0;

  /**
   * Waits for more input, and returns false if there is none. It reads until the unconsumed bytes have at least
   * doubled, so that the repeated attempts to parse a value that spans many pieces take linear time in total.
   */
  *extend(): Decoding<boolean> {
    const rest = this.bytes.subarray(this.offset);
    const pieces: Uint8Array[] = [];
    for (let length = 0; length <= rest.length; ) {
      const piece = yield;
      if (piece === null) break;
      pieces.push(piece);
      length += piece.length;
    }
    if (pieces.length === 0) return false;
    this.bytes = rest.length === 0 && pieces.length === 1 ? pieces[0]! : concatenate([rest, ...pieces]);
    this.offset = 0;
    return true;
  }

  /** Consumes one value. `parse` is called again with more input whenever it throws DecodeError. */
  *read<T>(parse: (reader: ByteReader) => T): Decoding<T> {
    for (;;) {
      const reader = new ByteReader(this.bytes, this.offset);
      try {
        const value = parse(reader);
        this.offset = reader.offset;
        return value;
      } catch (error) {
        if (!(error instanceof DecodeError && (yield* this.extend()))) throw error;
      }
    }
  }

  /** Returns the next `count` bytes without consuming them, or fewer if the input ends. */
  *peek(count: number): Decoding<Uint8Array> {
    while (this.bytes.length - this.offset < count) if (!(yield* this.extend())) break;
    return this.bytes.subarray(this.offset, this.offset + count);
  }

  /** Consumes the rest of the input, and returns a copy of it. */
  *readRest(): Decoding<Uint8Array> {
    const pieces = [this.bytes.subarray(this.offset)];
    this.offset = this.bytes.length;
    for (let piece = yield; piece !== null; piece = yield) pieces.push(piece);
    return concatenate(pieces);
  }
}
