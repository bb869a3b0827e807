/**
 * Captures a datagram's message at the time of sending. Each receiver decodes its own copy, so hosts share no memory.
 */
import { assertBytes } from "../arguments.ts";
import type { Codec } from "../host.ts";

/**
 * Converts a message to and from an immutable form that is cheaper than encoding it. A codec provides it as the
 * property `shortcut` of both its `encode` and `decode` functions. It is not a property of the codec, so a codec that
 * replaces either function does not inherit it.
 */
type Shortcut<M, Frozen> = { freeze(message: M): Frozen; sizeOf(frozen: Frozen): number; thaw(frozen: Frozen): M };

const shortcutOf = (method: object): Shortcut<unknown, unknown> | undefined => Object(method).shortcut;

/**
 * Marks a codec's messages as immutable, so that sockets with this codec receive the very object that was sent. It is
 * for adapters that already copy messages to and from their guest.
 */
export function withImmutableMessages<M>(codec: Codec<M> & { sizeOf(message: M): number }): Codec<M> {
  const shortcut: Shortcut<M, M> = { freeze: (message) => message, sizeOf: codec.sizeOf, thaw: (message) => message };
  for (const method of [codec.encode, codec.decode]) Object.assign(method, { shortcut });
  return codec;
}

export class Snapshot {
  readonly type: string;
  readonly sizeBytes: number;
  /** True if `Datagrams.checkCodec` was already applied to this message when it was sent. */
  isChecked = false;
  readonly #codec: Codec<unknown>;
  readonly #shortcut: Shortcut<unknown, unknown> | undefined;
  /** The encoded bytes of the message, or its immutable form if the codec has a shortcut. */
  readonly #frozen: unknown;
  readonly #name: string | undefined;

  constructor(codec: Codec<unknown>, message: unknown) {
    this.type = codec.typeOf(message);
    this.#codec = codec;
    this.#shortcut = shortcutOf(codec.encode);
    if (this.#shortcut !== undefined) {
      this.#frozen = this.#shortcut.freeze(message);
      this.sizeBytes = this.#shortcut.sizeOf(this.#frozen);
      return;
    }
    const bytes = codec.encode(message);
    assertBytes(bytes, "The result of codec.encode");
    this.#frozen = new Uint8Array(bytes);
    this.#name = codec.describe?.(message).name;
    this.sizeBytes = codec.sizeOf?.(message) ?? bytes.length;
  }

  /** The message as text or bytes, or null if it is stored in another form. */
  get content(): string | Uint8Array | null {
    return typeof this.#frozen === "string" || this.#frozen instanceof Uint8Array ? this.#frozen : null;
  }

  /** Returns the message's name according to its codec's `describe`, or undefined if it has none. */
  name(): string | undefined {
    return this.#shortcut === undefined ? this.#name : this.#codec.describe?.(this.#shortcut.thaw(this.#frozen)).name;
  }

  bytes(): Uint8Array {
    const shortcut = this.#shortcut;
    const frozen = this.#frozen;
    return new Uint8Array(shortcut === undefined ? (frozen as Uint8Array) : this.#codec.encode(shortcut.thaw(frozen)));
  }

  /** Returns the message as the receiver's codec decodes it. Throws whatever that codec's `decode` throws. */
  decodeWith(receiver: Codec<unknown>): unknown {
    const shortcut = this.#shortcut;
    if (shortcut !== undefined && shortcut === shortcutOf(receiver.decode)) return shortcut.thaw(this.#frozen);
    return receiver.decode(this.bytes());
  }

  /** True if `message` encodes to the same bytes as this snapshot, which shows that the sender has not modified it. */
  matches(message: unknown): boolean {
    try {
      const before = this.bytes();
      const now = this.#codec.encode(message);
      return before.length === now.length && before.every((byte, i) => byte === now[i]);
    } catch {
      return false;
    }
  }
}
