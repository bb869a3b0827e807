/**
 * Computes the randomized signatures, ECDSA and RSA-PSS, with randomness from the seed. Node computes all other kinds.
 */
import crypto, { type KeyObject } from "node:crypto";
import { runAs } from "../../guards/kit.ts";
import { curveOf } from "./key-pairs.ts";

/** The signing options of `crypto.sign` that affect a seeded signature. */
export type SignOptions = { readonly dsaEncoding?: string; readonly padding?: number; readonly saltLength?: number };

const { RSA_NO_PADDING, RSA_PKCS1_PSS_PADDING, RSA_PSS_SALTLEN_DIGEST } = crypto.constants;

/**
 * Returns a seeded signing function for ECDSA or salted RSA-PSS, and null otherwise. Node must have validated the
 * arguments.
 */
export function signerOf(key: KeyObject, options: SignOptions): ((hash: string, data: Uint8Array) => Buffer) | null {
  const isPss = key.asymmetricKeyType === "rsa" && options.padding === RSA_PKCS1_PSS_PADDING;
  if (isPss && options.saltLength !== 0) return (hash, data) => signPss(key, hash, data, options);
  const curve = curveOf(key.asymmetricKeyDetails?.namedCurve);
  if (curve === undefined) return null;
  return (hash, data) => {
    const scalar = Buffer.from(key.export({ format: "jwk" }).d!, "base64url");
    const format = options.dsaEncoding === "ieee-p1363" ? "compact" : "der";
    // Add seeded entropy, because programs expect two signatures of one message to differ, as in tokens that must be
    // unique.
    const given = { prehash: false, lowS: false, format, extraEntropy: crypto.randomBytes(32) } as const;
    return Buffer.from(runAs(null, () => curve.sign(digestOf(hash, data), scalar, given)));
  };
}

function digestOf(hash: string, data: Uint8Array): Buffer {
  return crypto.createHash(hash).update(data).digest();
}

/** Computes an RSA-PSS signature. The padding follows RFC 8017, section 9.1.1, and OpenSSL does the exponentiation. */
function signPss(key: KeyObject, hash: string, data: Uint8Array, { saltLength = -2 }: SignOptions): Buffer {
  const bits = key.asymmetricKeyDetails!.modulusLength!;
  const digest = digestOf(hash, data);
  const blockBytes = Math.ceil((bits - 1) / 8) - digest.length - 1;
  // Any negative `saltLength` other than RSA_PSS_SALTLEN_DIGEST selects the longest salt that fits.
  const length = saltLength === RSA_PSS_SALTLEN_DIGEST ? digest.length : saltLength < 0 ? blockBytes - 1 : saltLength;
  const salt = crypto.randomBytes(length);
  const salted = digestOf(hash, Buffer.concat([Buffer.alloc(8), digest, salt]));
  const block = Buffer.concat([Buffer.alloc(blockBytes - length - 1), Buffer.of(1), salt]);
  const mask = maskOf(hash, salted, blockBytes);
  const masked = block.map((byte, i) => byte ^ mask[i]!);
  // The encoded message has one bit less than the modulus, which can make it a whole byte shorter.
  const leadingBits = (bits - 1) % 8;
  if (leadingBits > 0) masked[0]! &= (1 << leadingBits) - 1;
  const padded = Buffer.concat([Buffer.alloc(leadingBits > 0 ? 0 : 1), masked, salted, Buffer.of(0xbc)]);
  return crypto.privateEncrypt({ key, padding: RSA_NO_PADDING }, padded);
}

/** The mask generation function MGF1 of RFC 8017. `seed` must be a digest of the same hash. */
function maskOf(hash: string, seed: Buffer, bytes: number): Buffer {
  const input = Buffer.concat([seed, Buffer.alloc(4)]);
  const parts = Array.from({ length: Math.ceil(bytes / seed.length) }, (_, i) => {
    input.writeUInt32BE(i, seed.length);
    return digestOf(hash, input);
  });
  return Buffer.concat(parts);
}
