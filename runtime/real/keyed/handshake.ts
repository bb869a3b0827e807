/**
 * Agrees on the keys of a session in one round trip: a hello packet, and a welcome packet in reply. Both carry fresh
 * random bytes, from which HKDF derives the session's keys with the cluster key. So no key is used by two sessions,
 * boots or directions, and no clock or stored counter is needed. A hello can be replayed, so the responder trusts a
 * session only after its first data packet. There is no forward secrecy.
 */
import { hkdfSync, randomBytes } from "node:crypto";
import type { Address } from "../../../sim/host.ts";
import type { Names } from "../names.ts";
import { KIND, kindOf, NUMBER_BYTES, PREFIX_BYTES, REFUSAL, seal, unseal } from "./packets.ts";
import type { WarnAbout } from "./warnings.ts";

export type Protocol = "TCP" | "UDP";

export type Session = {
  /** The initiator's ID for this session, followed by the responder's ID. */
  readonly ids: Buffer;
  readonly sendKey: Buffer;
  readonly receiveKey: Buffer;
  /** The peer's address, as the program sees it. */
  readonly remote: Address;
  /** A random ID of the peer's boot, which changes when the peer restarts. */
  readonly boot: string;
};

/**
 * The initiator's side of a handshake. `finish` returns the session, or null unless the packet is a welcome that
 * accepts this hello.
 */
export type Offer = { readonly id: number; readonly hello: Buffer; finish(packet: Buffer): Session | null };

/**
 * The responder's result for a hello: the reply to send, and the session, which is null for a refusal. The reply is
 * never longer than an authentic hello.
 */
export type Answer = { readonly reply: Buffer; readonly session: Session | null };

type Hello = {
  readonly boot: string;
  readonly from: string;
  readonly to: Address;
  /** True if `to.host` is in the sender's `peers`, and must therefore be the receiver's name. */
  readonly isListed: boolean;
  /** True if the sender's name is the "host:port" address of its socket, as in `seedbed serve`. */
  readonly isAdvertised: boolean;
  /** True if the sender deliberately addresses itself. */
  readonly isOwn: boolean;
};

/**
 * Size of the cleartext fields of a hello or a welcome: the initiator's ID and 192 random bits. In a welcome, the
 * random bits begin with the responder's ID.
 */
const FIELD_BYTES = NUMBER_BYTES + 24;
const KEY_BYTES = 32;

/**
 * Performs both sides of the handshake for one host. In its methods, `port` is the port of this host's socket, or 0 if
 * the operating system chose it.
 */
export class Handshakes {
  /** The ports that this host has opened. */
  readonly ownPorts: Set<number> = new Set();
  readonly #keys: readonly string[];
  readonly #name: string;
  readonly #names: Names;
  readonly #warnAbout: WarnAbout;
  readonly #boot: string = randomBytes(12).toString("base64");

  constructor(keys: readonly string[], name: string, names: Names, warnAbout: WarnAbout) {
    this.#keys = keys;
    this.#name = name;
    this.#names = names;
    this.#warnAbout = warnAbout;
  }

  offer(protocol: Protocol, port: number, to: Address): Offer {
    const key = this.#keys[0]!;
    const own = randomBytes(FIELD_BYTES); // the key above exists: `keysOf` requires at least one
    const hello: Hello = {
      boot: this.#boot,
      from: this.#name,
      to: { host: to.host, port: to.port },
      isListed: this.#names.isListed(to.host),
      isAdvertised: this.#isAdvertised(port),
      isOwn: this.#isOwn(to),
    };
    const finish = (packet: Buffer): Session | null => {
      const { ids, welcome, forward, backward } = sessionKeys(key, protocol, own, fieldsOf(packet));
      const boot = unseal(welcome, 0, packet, FIELD_BYTES)?.toString();
      if (boot === "") this.#warnAbout(to, "isOtherHost");
      return boot ? { ids, sendKey: forward, receiveKey: backward, remote: to, boot } : null;
    };
    const sealed = seal(helloKey(key, protocol, own), 0, KIND.hello, own, Buffer.from(JSON.stringify(hello)));
    return { id: own.readUIntBE(0, NUMBER_BYTES), hello: sealed, finish };
  }

  answer(protocol: Protocol, port: number, packet: Buffer, source: Address): Answer {
    const isHello = kindOf(packet) === KIND.hello;
    const theirs = fieldsOf(packet);
    for (const key of isHello ? this.#keys : []) {
      const body = unseal(helloKey(key, protocol, theirs), 0, packet, FIELD_BYTES);
      if (body === null) continue;
      const hello = JSON.parse(body.toString()) as Hello;
      const own = randomBytes(FIELD_BYTES);
      theirs.copy(own, 0, 0, NUMBER_BYTES);
      const { ids, welcome, forward, backward } = sessionKeys(key, protocol, theirs, own);
      const remote = this.#senderOf(hello, port, source);
      const reply = seal(welcome, 0, KIND.welcome, own, Buffer.from(remote === null ? "" : this.#boot));
      if (remote === null) this.#warnAbout(source, "misdirected");
      return { reply, session: remote && { ids, sendKey: backward, receiveKey: forward, remote, boot: hello.boot } };
    }
    this.#warnAbout(source, isHello ? "hasOtherKey" : "hasNoKey");
    return { reply: REFUSAL, session: null };
  }

  /**
   * Returns the sender's address as the program should see it, or null if the hello was meant for another host or port.
   * A sender gets a peer's name only if its hello claims that name: the source address is not enough.
   */
  #senderOf(hello: Hello, port: number, source: Address): Address | null {
    const { from, to } = hello;
    if (hello.boot === this.#boot && !hello.isOwn) return null;
    if (hello.isListed) {
      if (to.host !== this.#name || (port !== 0 && to.port !== port)) return null;
    } else if (hello.isAdvertised && this.#isAdvertised(port)) {
      const colon = from.lastIndexOf(":");
      const advertised = { host: from.slice(0, colon), port: Number(from.slice(colon + 1)) };
      return `${to.host}:${to.port}` === this.#name ? advertised : null;
    }
    if (source.host === from || !this.#names.isListed(source.host)) return source;
    const { ip, address, portOffset } = this.#names.find(source.host)!; // `isListed` was checked above
    return { host: ip ?? address, port: source.port + portOffset };
  }

  #isAdvertised(port: number): boolean {
    return this.#name.endsWith(`:${port}`);
  }

  #isOwn({ host, port }: Address): boolean {
    if (host === this.#name || `${host}:${port}` === this.#name) return true;
    const own = this.#names.find(this.#name);
    const other = this.#names.find(host);
    if (own === undefined || own.address !== other?.address) return false;
    return this.ownPorts.has(port + other.portOffset - own.portOffset);
  }
}

function fieldsOf(packet: Buffer): Buffer {
  return packet.subarray(PREFIX_BYTES, PREFIX_BYTES + FIELD_BYTES);
}

function helloKey(key: string, protocol: Protocol, fields: Buffer): Buffer {
  return Buffer.from(hkdfSync("sha256", key, fields, `seedbed 1 hello ${protocol}`, KEY_BYTES));
}

type SessionKeys = Record<"ids" | "welcome" | "forward" | "backward", Buffer>;

function sessionKeys(key: string, protocol: Protocol, hello: Buffer, welcome: Buffer): SessionKeys {
  const salt = Buffer.concat([hello, welcome]);
  const bytes = hkdfSync("sha256", key, salt, `seedbed 1 session ${protocol}`, 3 * KEY_BYTES);
  const part = (i: number): Buffer => Buffer.from(bytes, i * KEY_BYTES, KEY_BYTES);
  // Copy the IDs out of Node's buffer pool, so that a session does not keep a whole pool slab alive.
  const ids = Buffer.alloc(2 * NUMBER_BYTES);
  welcome.copy(ids);
  return { ids, welcome: part(0), forward: part(1), backward: part(2) };
}
