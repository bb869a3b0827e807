/**
 * A guest's `crypto.subtle`: Node's implementation over bindings/crypto-jobs.ts, with keys and signatures derived from
 * the seed. Any other operation that needs OpenSSL's unseedable random generator is refused.
 */
import { constants, KeyObject, type webcrypto } from "node:crypto";
import { isAnyArrayBuffer } from "node:util/types";
import type { AnyFunction } from "../../guards/kit.ts";
import { GuestError } from "../errors.ts";
import { type Internal, internals } from "../internals.ts";
import { drawKeys, FIXED_KEY } from "./key-pairs.ts";
import { bytesOf } from "./node-crypto.ts";
import { signerOf } from "./signatures.ts";

type Algorithm = {
  readonly name?: unknown;
  readonly length?: number;
  readonly modulusLength?: number;
  readonly publicExponent?: Uint8Array;
  readonly namedCurve?: string;
  readonly saltLength?: number;
  readonly hash?: unknown;
};

/** Maps the names of Web Crypto algorithms that use key pairs to the key types of node:crypto. */
const KEY_TYPES: readonly (readonly [names: RegExp, type: string])[] = [
  [/^RSA/, "rsa"],
  [/^ECD(?:SA|H)$/, "ec"],
  ...["ed25519", "ed448", "x25519", "x448"].map((type) => [new RegExp(`^${type}$`, "i"), type] as const),
];
const PUBLIC_USAGES: readonly string[] = ["verify", "encrypt", "wrapKey"];
const PURE_SIGNATURE = "its signatures are random: sign with HMAC, Ed25519 or RSASSA-PKCS1-v1_5.";
const RANDOM_PADDING = "its padding is random: use AES.";
const ENCAPSULATION: readonly string[] = ["encapsulateBits", "encapsulateKey", "decapsulateBits", "decapsulateKey"];

/** The block size of each hash in bits, which is the default length of an HMAC key. */
const BLOCK_BITS: { readonly [hash: string]: number } = {
  "SHA-1": 512,
  "SHA-256": 512,
  "SHA-384": 1024,
  "SHA-512": 1024,
};

/** Returns a boot's global `crypto`. `load` returns that boot's own copy of a built-in module. */
export function makeWebCrypto(load: (id: string) => Internal): Internal {
  let subtle: Internal | undefined;
  const method = (value: unknown): PropertyDescriptor => ({
    value,
    configurable: true,
    enumerable: true,
    writable: true,
  });
  const makeSubtle = (): Internal => {
    const own = load("internal/crypto/webcrypto")["crypto"].subtle;
    const { sign } = own;
    restrictRandomOperations(own);
    seedKeyPairs(own, sign);
    return own;
  };
  // Delegate to the real `crypto` object, because its guarded methods reject any other receiver.
  return Object.create(Object.getPrototypeOf(crypto), {
    getRandomValues: method((array: Uint8Array) => crypto.getRandomValues(array)),
    randomUUID: method(() => crypto.randomUUID()),
    subtle: {
      configurable: true,
      enumerable: true,
      get: () => (subtle ??= makeSubtle()),
    },
  });
}

/** Returns the Web Crypto members of a guest's `node:crypto`, which refer to the boot's own `crypto` object. */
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

/**
 * Makes the boot's SubtleCrypto prototype generate secret keys from the seed, and reject all other randomized
 * operations.
 */
function restrictRandomOperations(subtle: Internal): void {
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
}

/**
 * Enables key pairs and randomized signatures, both derived from the seed. `importKey` and `realSign` validate the
 * arguments.
 */
function seedKeyPairs(subtle: Internal, realSign: AnyFunction): void {
  const prototype: Internal = Object.getPrototypeOf(subtle);
  const { generateKey, importKey, sign } = prototype;
  prototype["generateKey"] = async (algorithm: Algorithm, isExtractable: boolean, usages: string[]) => {
    const type = KEY_TYPES.find(([names]) => names.test(nameOf(algorithm)))?.[1];
    if (type === undefined) return generateKey.call(subtle, algorithm, isExtractable, usages);
    const { publicKey, privateKey } = drawKeyPair(type, algorithm);
    const ofPublic = [...usages].filter((usage) => PUBLIC_USAGES.includes(usage));
    const ofPrivate = [...usages].filter((usage) => !PUBLIC_USAGES.includes(usage));
    return {
      publicKey: await importKey.call(subtle, "spki", publicKey, algorithm, true, ofPublic),
      privateKey: await importKey.call(subtle, "pkcs8", privateKey, algorithm, isExtractable, ofPrivate),
    };
  };
  const signSeeded = async (algorithm: Algorithm, key: webcrypto.CryptoKey, data: ArrayBuffer): Promise<unknown> => {
    const bytes = ArrayBuffer.isView(data) || isAnyArrayBuffer(data) ? bytesOf(data) : data;
    await realSign.call(subtle, algorithm, key, bytes);
    const { saltLength = 0, hash } = algorithm;
    const options = { dsaEncoding: "ieee-p1363", padding: constants.RSA_PKCS1_PSS_PADDING, saltLength };
    const signer = signerOf(keyObjectOf(key), options)!; // never null, because every curve of Web Crypto is supported
    return new Uint8Array(signer(nameOf((key.algorithm as Algorithm).hash ?? hash), bytes)).buffer;
  };
  prototype["sign"] = (...args: Parameters<typeof signSeeded>): Promise<unknown> =>
    /^(?:ECDSA|RSA-PSS)$/.test(nameOf(args[0])) && hasRandomSignatures(args[0])
      ? signSeeded(...args)
      : sign.apply(subtle, args);
}

function drawKeyPair(type: string, { namedCurve, modulusLength, publicExponent: bytes }: Algorithm): Internal {
  const publicExponent = bytes?.reduce((sum, byte) => sum * 256 + byte, 0);
  try {
    const { publicKey, privateKey } = drawKeys(type, { namedCurve, modulusLength, publicExponent });
    return {
      publicKey: publicKey.export({ type: "spki", format: "der" }),
      privateKey: privateKey.export({ type: "pkcs8", format: "der" }),
    };
  } catch (cause) {
    const name = type === "ec" ? "NotSupportedError" : "OperationError";
    throw new DOMException((cause as Error).message, { name, cause });
  }
}

/**
 * Converts a CryptoKey to a KeyObject. It avoids `KeyObject.from` where that warns about non-extractable keys, in newer
 * Nodes.
 */
function keyObjectOf(key: webcrypto.CryptoKey): KeyObject {
  const { getCryptoKeyHandle, PrivateKeyObject } = internals().requireBuiltin("internal/crypto/keys");
  return getCryptoKeyHandle === undefined ? KeyObject.from(key) : new PrivateKeyObject(getCryptoKeyHandle(key));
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
