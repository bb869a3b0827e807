/** The signatures that have a random part, ECDSA and RSA-PSS, with that part from the seed. Node makes all others. */
import crypto, { type KeyObject } from "node:crypto";
import { runAs } from "../../guards/kit.ts";
import { curveOf, packageOnDemand } from "./key-pairs.ts";

/** As in `crypto.sign`. */
export type SignOptions = { readonly dsaEncoding?: string; readonly padding?: number; readonly saltLength?: number };

const { RSA_NO_PADDING, RSA_PKCS1_PSS_PADDING, RSA_PSS_SALTLEN_DIGEST } = crypto.constants;

/** Null for any other kind. Node must have accepted the arguments. */
export function signerOf(key: KeyObject, options: SignOptions): ((hash: string, data: Uint8Array) => Buffer) | null {
  const isPss = key.asymmetricKeyType === "rsa" && options.padding === RSA_PKCS1_PSS_PADDING;
  if (isPss && options.saltLength !== 0) return (hash, data) => signPss(key, hash, data, options);
  const curve = curveOf(key.asymmetricKeyDetails?.namedCurve);
  if (curve === undefined) return null;
  return (hash, data) => {
    const scalar = Buffer.from(key.export({ format: "jwk" }).d!, "base64url");
    const format = options.dsaEncoding === "ieee-p1363" ? "compact" : "der";
    // Programs rely on two signatures of one message being different, as in tokens that must be unique.
    const given = { prehash: false, lowS: false, format, extraEntropy: crypto.randomBytes(32) } as const;
    return Buffer.from(runAs(null, () => curve.sign(digestOf(hash, data), scalar, given)));
  };
}

function digestOf(hash: string, data: Uint8Array): Buffer {
  return crypto.createHash(hash).update(data).digest();
}

/** The package draws its salt with `crypto.getRandomValues`, which the guards have seeded. */
function signPss(key: KeyObject, name: string, data: Uint8Array, { saltLength = -2 }: SignOptions): Buffer {
  const { PSS, mgf1 } = packageOnDemand("micro-rsa-dsa-dh/rsa.js");
  const create = (): object => {
    const state = crypto.createHash(name);
    return Object.assign(state, { digestInto: (target: Uint8Array) => target.set(state.digest()) });
  };
  const outputLen = digestOf(name, new Uint8Array()).length;
  const hash = Object.assign((bytes: Uint8Array) => digestOf(name, bytes), { outputLen, create });
  const modulus = Buffer.from(key.export({ format: "jwk" }).n!, "base64url");
  // Node's other negative lengths ask for the longest salt that fits.
  const longest = Math.ceil((key.asymmetricKeyDetails!.modulusLength! - 1) / 8) - outputLen - 2;
  const length = saltLength === RSA_PSS_SALTLEN_DIGEST ? outputLen : saltLength < 0 ? longest : saltLength;
  // With the exponent 1, the package only pads the message, and OpenSSL does the slow exponentiation.
  const padded = PSS(hash, mgf1(hash), length).sign({ n: BigInt(`0x${modulus.toString("hex")}`), d: 1n }, data);
  const block = Buffer.concat([Buffer.alloc(modulus.length - padded.length), padded]);
  return crypto.privateEncrypt({ key, padding: RSA_NO_PADDING }, block);
}
