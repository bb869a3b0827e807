/**
 * `crypto.subtle` of a guest: Node's own, over bindings/crypto-jobs.ts. Secret keys are drawn from the seed. What would
 * draw from OpenSSL's generator, which has no seed, is refused.
 */
import { GuestError } from "../errors.ts";
import type { Internal } from "../internals.ts";

type Algorithm = {
  readonly name?: unknown;
  readonly length?: number;
  readonly saltLength?: number;
  readonly hash?: unknown;
};

const FIXED_KEY = "its key would not depend on the seed: import a fixed key.";
const PURE_SIGNATURE = "its signatures are random: sign with HMAC, Ed25519 or RSASSA-PKCS1-v1_5.";
const RANDOM_PADDING = "its padding is random: use AES.";
const ENCAPSULATION: readonly string[] = ["encapsulateBits", "encapsulateKey", "decapsulateBits", "decapsulateKey"];

/** The default length of an HMAC key is the block size of its hash. */
const BLOCK_BITS: { readonly [hash: string]: number } = {
  "SHA-1": 512,
  "SHA-256": 512,
  "SHA-384": 1024,
  "SHA-512": 1024,
};

/** The global `crypto`. `load` gives the boot's own copy of a module of Node. */
export function makeWebCrypto(load: (id: string) => Internal): Internal {
  let subtle: Internal | undefined;
  const method = (value: unknown): PropertyDescriptor => ({ value, configurable: true, writable: true });
  // The guarded methods accept no other receiver than the real object.
  return Object.create(Object.getPrototypeOf(crypto), {
    getRandomValues: method((array: Uint8Array) => crypto.getRandomValues(array)),
    randomUUID: method(() => crypto.randomUUID()),
    subtle: {
      configurable: true,
      enumerable: true,
      get: () => (subtle ??= withoutChance(load("internal/crypto/webcrypto")["crypto"].subtle)),
    },
  });
}

/** The members in which a guest's `node:crypto` differs from the real one. */
export function webCryptoMembers(webcrypto: Internal): Internal {
  return {
    webcrypto,
    getRandomValues: webcrypto["getRandomValues"],
    get subtle(): unknown {
      return webcrypto["subtle"];
    },
  };
}

function nameOf(algorithm: unknown): string {
  return String((algorithm as Algorithm | null)?.name ?? algorithm).toUpperCase();
}

/** Changes the prototype, which belongs to the boot. */
function withoutChance(subtle: Internal): Internal {
  const prototype: Internal = Object.getPrototypeOf(subtle);
  const refuse = (method: string, at: number, isRandom: (algorithm: Algorithm) => boolean, instead: string): void => {
    const real = prototype[method];
    if (real === undefined) return;
    prototype[method] = function (this: unknown, ...args: Algorithm[]): Promise<unknown> {
      if (!isRandom(args[at]!)) return real.apply(this, args);
      return Promise.reject(new GuestError(`crypto.subtle.${method} with ${nameOf(args[at])}`, instead));
    };
  };
  const isOaep = (algorithm: Algorithm): boolean => nameOf(algorithm) === "RSA-OAEP";
  prototype["generateKey"] = async (algorithm: Algorithm, ...rest: unknown[]): Promise<unknown> =>
    subtle["importKey"]("raw", crypto.getRandomValues(new Uint8Array(keyBits(algorithm) / 8)), algorithm, ...rest);
  refuse("generateKey", 0, (algorithm) => !/^(AES-(CBC|CTR|GCM|KW)|HMAC)$/.test(nameOf(algorithm)), FIXED_KEY);
  refuse("sign", 0, hasRandomSignatures, PURE_SIGNATURE);
  refuse("encrypt", 0, isOaep, RANDOM_PADDING);
  refuse("wrapKey", 3, isOaep, RANDOM_PADDING);
  for (const method of ENCAPSULATION) refuse(method, 0, () => true, "its secret is random: use deriveKey.");
  return subtle;
}

function hasRandomSignatures(algorithm: Algorithm): boolean {
  const name = nameOf(algorithm);
  return /^(ECDSA|ML-DSA|SLH-DSA)/.test(name) || (name === "RSA-PSS" && algorithm.saltLength !== 0);
}

function keyBits(algorithm: Algorithm): number {
  const isHmac = nameOf(algorithm) === "HMAC";
  const bits = algorithm.length ?? (isHmac ? BLOCK_BITS[nameOf(algorithm.hash)] : undefined) ?? 0;
  if (isHmac ? bits > 0 && bits % 8 === 0 : [128, 192, 256].includes(bits)) return bits;
  throw new DOMException(`${bits} is not a supported key length for ${nameOf(algorithm)}`, "OperationError");
}
