/**
 * Generates key pairs from the run's seed. OpenSSL's generator cannot be seeded, so Node generates only a template key,
 * which validates the arguments. The guest gets a key of the same kind, made from its host's random bytes.
 */
import crypto, { type KeyObject, type KeyPairKeyObjectResult } from "node:crypto";
import type { ECDSA } from "@noble/curves/abstract/weierstrass.js";
import { nodeRequire, runAs } from "../../guards/kit.ts";
import { refusedCall } from "../errors.ts";
import type { Internal } from "../internals.ts";

/** Maps OpenSSL's name of each supported curve to the file and export that implement it in @noble/curves. */
const CURVES: ReadonlyMap<string | undefined, readonly [file: string, name: string]> = new Map([
  ["prime256v1", ["nist.js", "p256"]],
  ["secp384r1", ["nist.js", "p384"]],
  ["secp521r1", ["nist.js", "p521"]],
  ["secp256k1", ["secp256k1.js", "secp256k1"]],
] as const);
/** Key types whose private key is just random bytes, which follow a header of `headerBytes` in PKCS #8 (RFC 8410). */
const PLAIN = { types: ["ed25519", "ed448", "x25519", "x448"], headerBytes: 16 };
/**
 * OpenSSL's minimum and maximum RSA key sizes. The throwaway template key uses the minimum, which halves the total
 * time.
 */
const RSA_BITS = { model: 512, max: 16_384 };

export const FIXED_KEY = "its key would not depend on the seed: import a fixed key.";

/** Loads a package in the real process. Called on demand, so that only guests that need the package pay for it. */
function packageOnDemand(name: string): Internal {
  return runAs(null, () => nodeRequire(name));
}

/**
 * Returns the implementation of an elliptic curve, or undefined if it is unsupported. Call its functions inside
 * `runAs(null)`, because they draw random numbers for blinding.
 */
export function curveOf(name: string | undefined): ECDSA | undefined {
  const [file, member] = CURVES.get(name) ?? [];
  return member === undefined ? undefined : packageOnDemand(`@noble/curves/${file}`)[member];
}

export function drawScalar(curve: ECDSA): Uint8Array {
  return curve.utils.randomSecretKey(crypto.randomBytes(curve.lengths.seed!));
}

/** Generates a key pair from the seed. The arguments are those of `crypto.generateKeyPair`, without the encodings. */
export function drawKeys(type: string, options: Internal | undefined): KeyPairKeyObjectResult {
  // Refuse DH and DSA right away, because generating even the template key can take minutes.
  if (type === "dh" || type === "dsa") throw refusedCall(`crypto.generateKeyPair for ${type}`, FIXED_KEY);
  const bits = options?.["modulusLength"];
  const isLong = Number.isInteger(bits) && bits > RSA_BITS.model && bits <= RSA_BITS.max;
  const given = isLong ? { ...options, modulusLength: RSA_BITS.model } : options;
  const model = runAs(null, () => crypto.generateKeyPairSync(type as "x25519", given));
  const privateKey = privateKeyLike(model.privateKey, bits);
  return { publicKey: crypto.createPublicKey(privateKey), privateKey };
}

function privateKeyLike(model: KeyObject, bits: number): KeyObject {
  const { asymmetricKeyType: type = "", asymmetricKeyDetails: { namedCurve, publicExponent } = {} } = model;
  if (type === "rsa") return crypto.createPrivateKey({ format: "jwk", key: drawRsa(bits, publicExponent!) });
  if (PLAIN.types.includes(type)) {
    const key = crypto.randomFillSync(model.export({ type: "pkcs8", format: "der" }), PLAIN.headerBytes);
    return crypto.createPrivateKey({ type: "pkcs8", format: "der", key });
  }
  const curve = curveOf(namedCurve);
  if (curve === undefined) throw refusedCall(`crypto.generateKeyPair for ${namedCurve ?? type}`, FIXED_KEY);
  const scalar = Buffer.from(drawScalar(curve));
  const exchange = crypto.createECDH(namedCurve!);
  exchange.setPrivateKey(scalar);
  // An uncompressed point consists of one format byte, followed by the x and y coordinates.
  const point = exchange.getPublicKey();
  const [x, y] = [1, 1 + scalar.length].map((start) => point.toString("base64url", start, start + scalar.length));
  const crv = { prime256v1: "P-256", secp384r1: "P-384", secp521r1: "P-521" }[namedCurve!] ?? namedCurve!;
  return crypto.createPrivateKey({
    format: "jwk",
    key: { kty: "EC", crv, x: x!, y: y!, d: scalar.toString("base64url") },
  });
}

/** Generates an RSA private key from the seed, as a JWK with the fields of RFC 7518, section 6.3. */
function drawRsa(bits: number, e: bigint): Internal {
  const { invert } = packageOnDemand("@noble/curves/abstract/modular.js");
  const { numberToVarBytesBE } = packageOnDemand("@noble/curves/utils.js");
  const p = drawPrime(Math.ceil(bits / 2), e);
  const q = drawPrime(Math.floor(bits / 2), e);
  const d: bigint = invert(e, (p - 1n) * (q - 1n));
  const numbers = { n: p * q, e, d, p, q, dp: d % (p - 1n), dq: d % (q - 1n), qi: invert(q, p) };
  const texts = Object.entries(numbers).map(([name, number]) => [
    name,
    Buffer.from(numberToVarBytesBE(number)).toString("base64url"),
  ]);
  return { kty: "RSA", ...Object.fromEntries(texts) };
}

/**
 * Generates a prime from the seed. Its two highest bits are set, so that the product of two such primes has the full
 * length.
 */
function drawPrime(bits: number, e: bigint): bigint {
  const drawn = BigInt.asUintN(bits, BigInt(`0x${crypto.randomBytes(Math.ceil(bits / 8)).toString("hex")}`));
  let candidate = drawn | (3n << BigInt(bits - 2)) | 1n;
  while (gcd(candidate - 1n, e) !== 1n || !crypto.checkPrimeSync(candidate)) candidate += 2n;
  return candidate;
}

function gcd(a: bigint, b: bigint): bigint {
  return b === 0n ? a : gcd(b, a % b);
}
