/** The frames of AMQP 0-9-1: a type, a channel, a payload with its length, and an end marker. */
import { sized, uint } from "./fields.ts";
import { type Arguments, type Content, encodeHeader, encodeMethod, type MethodName } from "./methods.ts";

export type Frame = {
  readonly type: number;
  readonly channel: number;
  readonly payload: string;
  /** The size in bytes of the whole frame, including its header and end marker. */
  readonly length: number;
};

/** The first bytes that an AMQP 0-9-1 client sends. */
export const PROTOCOL_HEADER = "AMQP\x00\x00\x09\x01";
export const FRAME = { method: 1, header: 2, body: 3, heartbeat: 8 } as const;
/** The maximum frame size that RabbitMQ offers. */
export const FRAME_BYTES_MAX = 131_072;

const HEAD_BYTES = 7;
const OVERHEAD_BYTES = 8;
const END = 0xce;

/**
 * Parses the first frame, or returns undefined while it is incomplete. Throws RangeError for an invalid frame, and for
 * an oversized one as soon as its header has arrived.
 */
export function frameAt(bytes: Buffer, bytesMax: number = FRAME_BYTES_MAX): Frame | undefined {
  if (bytes.length < HEAD_BYTES) return undefined;
  const type = bytes[0]!;
  const size = bytes.readUInt32BE(3);
  const length = size + OVERHEAD_BYTES;
  // Apply the limit to the payload rather than the whole frame, because RabbitMQ tolerates clients that do so.
  if (size > bytesMax)
    throw new RangeError(`type ${type}, all octets = <<>>: {frame_too_large,${size},${bytesMax - OVERHEAD_BYTES}}`);
  if (bytes.length < length) return undefined;
  if (bytes[length - 1] !== END) throw new RangeError(`type ${type}: {invalid_frame_end_marker,${bytes[length - 1]}}`);
  if (!Object.values<number>(FRAME).includes(type)) throw new RangeError(`type ${type}: unknown_frame`);
  return { type, channel: bytes.readUInt16BE(1), payload: bytes.toString("latin1", HEAD_BYTES, length - 1), length };
}

export function encodeFrame(type: number, channel: number, payload: string): string {
  return uint(type, 1) + uint(channel, 2) + sized(payload, 4) + uint(END, 1);
}

export function methodFrame(channel: number, name: MethodName, values: Arguments = {}): string {
  return encodeFrame(FRAME.method, channel, encodeMethod(name, values));
}

export function contentFrames(channel: number, content: Content, bytesMax: number = FRAME_BYTES_MAX): string {
  const step = bytesMax - OVERHEAD_BYTES;
  let frames = encodeFrame(FRAME.header, channel, encodeHeader(content));
  for (let at = 0; at < content.body.length; at += step)
    frames += encodeFrame(FRAME.body, channel, content.body.slice(at, at + step));
  return frames;
}
