/** A datagram as it was when it was sent. Each receiver decodes its own copy, so hosts share no memory. */
import { assertBytes } from "../arguments.ts";
import type { Codec } from "../host.ts";

/**
 * An immutable form of a message that costs less than its bytes. It is the property `shortcut` of both `encode` and
 * `decode`, and not of the codec, so that a codec which replaces either function does not inherit it.
 */
type Shortcut<M, Frozen> = { freeze(message: M): Frozen; sizeOf(frozen: Frozen): number; thaw(frozen: Frozen): M };

const shortcutOf = (method: object): Shortcut<unknown, unknown> | undefined => Object(method).shortcut;

/** For an adapter that copies at the boundary of its guest. Its own sockets then get the very object that was sent. */
export function withImmutableMessages<M>(codec: Codec<M> & { sizeOf(message: M): number }): Codec<M> {
  const shortcut: Shortcut<M, M> = { freeze: (message) => message, sizeOf: codec.sizeOf, thaw: (message) => message };
  for (const method of [codec.encode, codec.decode]) Object.assign(method, { shortcut });
  return codec;
}

export class Snapshot {
  readonly type: string;
  readonly sizeBytes: number;
  /** `Datagrams.checkCodec` has seen the message. */
  isChecked = false;
  readonly #codec: Codec<unknown>;
  readonly #shortcut: Shortcut<unknown, unknown> | undefined;
  /** The encoded message, unless there is a shortcut. */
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

  /** The message as text or bytes, if that is known without encoding it. */
  get content(): string | Uint8Array | null {
    return typeof this.#frozen === "string" || this.#frozen instanceof Uint8Array ? this.#frozen : null;
  }

  /** The name by which its codec describes it. */
  name(): string | undefined {
    return this.#shortcut === undefined ? this.#name : this.#codec.describe?.(this.#shortcut.thaw(this.#frozen)).name;
  }

  bytes(): Uint8Array {
    const shortcut = this.#shortcut;
    const frozen = this.#frozen;
    return new Uint8Array(shortcut === undefined ? (frozen as Uint8Array) : this.#codec.encode(shortcut.thaw(frozen)));
  }

  /** Throws what `decode` throws. */
  decodeWith(receiver: Codec<unknown>): unknown {
    const shortcut = this.#shortcut;
    if (shortcut !== undefined && shortcut === shortcutOf(receiver.decode)) return shortcut.thaw(this.#frozen);
    return receiver.decode(this.bytes());
  }

  /** Whether the message still has the encoding with which it was sent. */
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
