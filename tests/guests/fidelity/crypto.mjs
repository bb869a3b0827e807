// https://nodejs.org/api/webcrypto.html. The keys were generated for these tests.
import nodeCrypto from "node:crypto";
import { each } from "./kit.mjs";
import KEYS from "./keys.cjs";

const { subtle } = crypto;
const DATA = Buffer.from("data");
const hex = (bytes) => Buffer.from(bytes).toString("hex");
const secret = (algorithm, usages) => subtle.importKey("raw", Buffer.alloc(32, 7), algorithm, false, usages);
const privateKey = (pem) => nodeCrypto.createPrivateKey(pem).export({ type: "pkcs8", format: "der" });
const publicKey = (pem) => nodeCrypto.createPublicKey(pem).export({ type: "spki", format: "der" });
const HMAC = { name: "HMAC", hash: "SHA-256" };
const GCM = { name: "AES-GCM", iv: Buffer.alloc(12) };
const P256 = { name: "ECDH", namedCurve: "P-256" };

const CIPHERS = {
  "AES-GCM": GCM,
  "AES-CBC": { name: "AES-CBC", iv: Buffer.alloc(16) },
  "AES-CTR": { name: "AES-CTR", counter: Buffer.alloc(16), length: 64 },
};
const DERIVATIONS = {
  PBKDF2: { name: "PBKDF2", hash: "SHA-256", salt: DATA, iterations: 3 },
  HKDF: { name: "HKDF", hash: "SHA-256", salt: DATA, info: DATA },
};
const SIGNATURES = {
  Ed25519: [{ name: "Ed25519" }, KEYS.ed25519],
  RSA: [{ name: "RSASSA-PKCS1-v1_5", hash: "SHA-256" }, KEYS.rsa],
};
const GENERATED = {
  "a generated AES key": [{ name: "AES-GCM", length: 192 }, ["encrypt"]],
  "a generated HMAC key": [{ name: "HMAC", hash: "SHA-512" }, ["sign"]],
  "a wrong key length": [{ name: "AES-GCM", length: 100 }, ["encrypt"]],
  "a wrong key usage": [HMAC, ["encrypt"]],
};

export const cryptoCases = {
  "a digest": async () => hex(await subtle.digest("SHA-256", DATA)),
  "an unknown algorithm": () => subtle.digest("MD4", DATA),
  "one object by all names": () => [nodeCrypto.subtle === subtle, nodeCrypto.webcrypto === crypto, subtle instanceof SubtleCrypto, crypto instanceof Crypto],
  HMAC: async () => {
    const key = await secret(HMAC, ["sign", "verify"]);
    const signature = await subtle.sign(HMAC, key, DATA);
    const verdicts = [await subtle.verify(HMAC, key, signature, DATA), await subtle.verify(HMAC, key, signature, signature)];
    return [hex(signature), verdicts, key instanceof CryptoKey, nodeCrypto.KeyObject.from(key).type];
  },
  ...each(CIPHERS, async (cipher) => {
    const key = await secret(cipher.name, ["encrypt", "decrypt"]);
    const sealed = await subtle.encrypt(cipher, key, DATA);
    return [hex(sealed), hex(await subtle.decrypt(cipher, key, sealed))];
  }),
  "a forged message": async () => subtle.decrypt(GCM, await secret("AES-GCM", ["decrypt"]), Buffer.alloc(20)),
  ...each(DERIVATIONS, async (derivation) => {
    const base = await secret(derivation.name, ["deriveKey"]);
    return subtle.exportKey("jwk", await subtle.deriveKey(derivation, base, HMAC, true, ["sign"]));
  }),
  ...each(SIGNATURES, async ([algorithm, pem]) => {
    const signature = await subtle.sign(algorithm, await subtle.importKey("pkcs8", privateKey(pem), algorithm, false, ["sign"]), DATA);
    const key = await subtle.importKey("spki", publicKey(pem), algorithm, true, ["verify"]);
    return [hex(signature), await subtle.verify(algorithm, key, signature, DATA), hex(await subtle.exportKey("spki", key))];
  }),
  ECDH: async () => {
    const other = await subtle.importKey("spki", publicKey(KEYS.ec), P256, true, []);
    const own = await subtle.importKey("pkcs8", privateKey(KEYS.ec), P256, false, ["deriveBits"]);
    return hex(await subtle.deriveBits({ name: "ECDH", public: other }, own, 128));
  },
  "a wrapped key": async () => {
    const key = await subtle.importKey("raw", Buffer.alloc(16), HMAC, true, ["sign"]);
    return hex(await subtle.wrapKey("raw", key, await secret("AES-KW", ["wrapKey"]), "AES-KW"));
  },
  ...each(GENERATED, async ([algorithm, usages]) => {
    const key = await subtle.generateKey(algorithm, true, usages);
    return [key.algorithm, key.usages, (await subtle.exportKey("raw", key)).byteLength];
  }),
};
