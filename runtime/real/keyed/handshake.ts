/**
 * Agrees on the keys of a session in one round trip: a hello, and a welcome. Both carry fresh random bytes, from which
 * HKDF derives the session's keys with the cluster key. No key is therefore used by two sessions, boots or directions,
 * and no clock or stored counter is needed. A hello can be replayed, so the responder trusts a session only after its
 * first packet. There is no forward secrecy.
 */
import { hkdfSync, randomBytes } from "node:crypto";
import type { Address } from "../../../sim/host.ts";
import type { Names } from "../names.ts";
import { KIND, kindOf, NUMBER_BYTES, PREFIX_BYTES, REFUSAL, seal, unseal } from "./packets.ts";
import type { WarnAbout } from "./warnings.ts";

export type Protocol = "TCP" | "UDP";

export type Session = {
  /** The initiator's id for it, and then the responder's. */
  readonly ids: Buffer;
  readonly sendKey: Buffer;
  readonly receiveKey: Buffer;
  /** The peer, as the program sees it. */
  readonly remote: Address;
  /** Changes when the peer restarts. */
  readonly boot: string;
};

/** `finish` returns null unless the packet is the welcome to this hello. */
export type Offer = { readonly id: number; readonly hello: Buffer; finish(packet: Buffer): Session | null };

/** The reply is never longer than an authentic hello. */
export type Answer = { readonly reply: Buffer; readonly session: Session | null };

type Hello = {
  readonly boot: string;
  readonly from: string;
  readonly to: Address;
  /** `to.host` is in the sender's `peers`, so it is the receiver's name. */
  readonly isListed: boolean;
  /** The sender's name is the address of the sending socket, as in `seedbed serve`. */
  readonly isAdvertised: boolean;
  /** The sender means to reach itself. */
  readonly isOwn: boolean;
};

/** The initiator's id, and 192 random bits. Those of a welcome begin with the responder's id. */
const FIELD_BYTES = NUMBER_BYTES + 24;
const KEY_BYTES = 32;

/** `port` is always that of this host's socket, or 0 if the system has chosen it. */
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
    const own = randomBytes(FIELD_BYTES); // there is at least one key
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

  /** Null if the hello was meant for another host or port. A source address alone does not make its sender a peer. */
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
    const { ip, address, portOffset } = this.#names.find(source.host)!; // it is listed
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
  // A copy outside of Node's pool of buffers, so that a session keeps no other memory alive.
  const ids = Buffer.alloc(2 * NUMBER_BYTES);
  welcome.copy(ids);
  return { ids, welcome: part(0), forward: part(1), backward: part(2) };
}
