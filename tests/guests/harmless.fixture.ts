/** The arguments with which harmless.long.test.ts calls functions. Each call gets new objects, as it may change them. */
import crypto from "node:crypto";
import { EventEmitter } from "node:events";
import { PassThrough, Readable } from "node:stream";
import { rootCertificates } from "node:tls";
import { serialize } from "node:v8";

type Arguments = () => unknown[];

/** These would change or end the process of the test, run its queued callbacks, or hand out its own resources. */
export const NEVER =
  /^(?:gc|async_hooks\.executionAsyncResource|ContextifyScript#.*|process\._(?:fatalException|tickCallback)|cluster\.disconnect|events\.init|\w+\.setDefault\w+)$/;

const bytes = (length = 16) => Buffer.alloc(length, 1);
const stream = () => new PassThrough().on("error", () => {}).end("1");
const wasm = () => Uint8Array.of(0, 97, 115, 109, 1, 0, 0, 0);
const DATE = "2020-01-02T03:04:05+00:00[UTC]";

export const COMMON: readonly Arguments[] = [
  () => ["a"],
  () => [1],
  () => [],
  () => [bytes()],
  () => [() => 1],
  () => [{}],
  () => [[1, 2]],
  () => [[]],
  () => ["a", "a"],
  () => [1, 1],
  () => [1, 1, 1],
  () => [1n],
  () => [1, 1n],
  () => ["a", () => 1],
  () => ["a", /a/],
  () => ["a", /b/],
  () => [{}, {}],
  () => [{}, "a", {}],
  () => [[1], () => 1],
  () => [Object, [], Object],
  () => [bytes(), bytes()],
  () => [new Int32Array(2), 0, 1, 1],
  () => [new Set([1])],
  () => [Symbol.for("a")],
  () => ["en"],
  () => ["text/plain"],
  () => ["file:///a"],
  () => ["127.0.0.1", "127.0.0.2"],
  () => ["127.0.0.1"],
  () => [-2],
  () => [new Event("a")],
  () => [new EventEmitter(), "a"],
  () => [AbortSignal.abort(), () => 1],
  () => [AbortSignal.abort(), stream()],
  () => [stream()],
  () => [stream(), 1, 1],
  () => [stream(), () => 1],
  () => [new ReadableStream({ type: "bytes", start: (controller) => controller.close() })],
  () => [new WritableStream()],
  () => [new TransformStream()],
  () => [{ initial: 1, element: "anyfunc", value: "i32", parameters: [], highWaterMark: 1 }],
  () => [wasm()],
  () => [new WebAssembly.Module(wasm()), {}],
  () => [DATE],
  () => [DATE, DATE],
  () => ["PT1H", "PT1H"],
  () => [{ years: 1, year: 2020, day: 1, hour: 1 }],
  () => ["second"],
];

const rsa = crypto.generateKeyPairSync("rsa", { modulusLength: 1024 });
const ec = crypto.generateKeyPairSync("ec", { namedCurve: "P-256" });
const pem = ec.privateKey.export({ type: "pkcs8", format: "pem" });
const point = crypto.createECDH("prime256v1").generateKeys();
const prime = Buffer.from(crypto.generatePrimeSync(512));
const raw = (key) => [{ key, padding: crypto.constants.RSA_NO_PADDING }, bytes(128)];
const encrypted = (type, format) => [{ type, format, cipher: "aes-128-cbc", passphrase: "p" }];

/** By the ends of the functions' names. */
const RECIPES: readonly (readonly [names: string, ...recipes: Arguments[]])[] = [
  ["crypto.(create)?(Hash|Sign|Verify)", () => ["sha256"]],
  ["crypto.(hash|(create)?Hmac)", () => ["sha256", "a"]],
  ["crypto.(create)?(C|Dec)ipher(iv)?", () => ["aes-128-gcm", bytes(), bytes()]],
  ["crypto.(create)?ECDH", () => ["prime256v1"]],
  ["ECDH.convertKey", () => [point, "prime256v1"]],
  ["crypto.(create)?DiffieHellman", () => [prime]],
  ["crypto.(getDiffieHellman|(create)?DiffieHellmanGroup)", () => ["modp14"]],
  ["crypto.create(Private|Public)Key|Sign#sign", () => [pem]],
  ["DiffieHellman(Group)?#\\w+", () => [], () => [bytes()]],
  ["ECDH#(computeSecret|setPublicKey)", () => [point]],
  ["crypto.diffieHellman", () => [ec]],
  ["crypto.decapsulate", () => [rsa.privateKey, bytes(128)]],
  ["crypto.(private|public)(En|De)crypt", () => raw(rsa.privateKey)],
  [
    "crypto.sign",
    () => ["sha256", bytes(), pem],
    () => ["sha256", bytes(), { key: rsa.privateKey, padding: crypto.constants.RSA_PKCS1_PSS_PADDING }],
  ],
  ["crypto.verify", () => ["sha256", bytes(), pem, bytes()]],
  ["Verify#verify", () => [pem, bytes()]],
  ["crypto.pbkdf2(Sync)?", () => ["a", "b", 1, 8, "sha256"]],
  ["crypto.scrypt(Sync)?", () => ["a", "b", 8, { N: 2 }]],
  ["crypto.hkdf(Sync)?", () => ["sha256", "a", "b", "c", 8]],
  [
    "crypto.argon2(Sync)?",
    () => ["argon2id", { message: "a", nonce: bytes(), parallelism: 1, tagLength: 8, memory: 8, passes: 1 }],
  ],
  ["crypto.checkPrime(Sync)?", () => [7n]],
  ["crypto.(randomBytes|pseudoRandomBytes|prng|rng|randomInt)", () => [40]],
  ["crypto.randomFill", () => [bytes()]],
  ["crypto.generateKey(Sync)?", () => ["aes", { length: 128 }]],
  ["crypto.generateKeyPair(Sync)?", () => ["ed25519", { privateKeyEncoding: encrypted("pkcs8", "pem")[0] }]],
  [
    "PrivateKeyObject#export",
    () => encrypted("pkcs8", "pem"),
    () => encrypted("pkcs8", "der"),
    () => encrypted("sec1", "pem"),
  ],
  ["PublicKeyObject#export", () => [{ format: "jwk" }]],
  ["KeyObject#equals|X509Certificate#checkPrivateKey", () => [ec.privateKey]],
  ["X509Certificate#verify", () => [ec.publicKey]],
  ["X509Certificate#checkIssued", () => [new crypto.X509Certificate(rootCertificates[0])]],
  ["crypto.X509Certificate", () => [rootCertificates[0]]],
  ["^(Array|Blob|(Int|Uint|Float)\\d+Array|Uint8ClampedArray)", () => [[1, 2]]],
  ["^Buffer", () => ["a".repeat(16)]],
  ["^Big\\w+Array", () => [[1n]]],
  ["[fF]romHex", () => ["01"]],
  ["#setDefaultEncoding", () => ["utf8"]],
  ["#encodeInto", () => ["a", bytes()]],
  ["^String.raw", () => [{ raw: ["a"] }]],
  ["supportedValuesOf", () => ["unit"]],
  ["styleText", () => ["red", "a"]],
  ["inherits", () => [class {}, class {}]],
  ["throws", () => [() => JSON.parse("{")]],
  ["Subnet", () => ["127.0.0.0", 8]],
  ["console.Console", () => [new PassThrough()]],
  ["^DataView", () => [new ArrayBuffer(16)]],
  // Node 20 aborts for a string.
  ["Blob#slice", () => [0, 1]],
  ["^Promise", () => [(resolve) => resolve(1)]],
  ["^Function|^eval|vm.(Script|createScript|runInThisContext)", () => ["1"]],
  ["buffer.transcode", () => [bytes(), "utf8", "latin1"]],
  ["v8.(deserialize|(Default)?Deserializer)", () => [serialize(1)]],
  ["events.setMaxListeners", () => [1, new EventEmitter()]],
  ["#(pipe|wrap)", () => [new PassThrough()]],
  ["pipeline", () => [Readable.from(["a"]), new PassThrough()]],
];
const PATTERNS = RECIPES.map(([names, ...recipes]) => ({ pattern: new RegExp(`(?:${names})$`), recipes }));

export function recipesFor(name: string): readonly Arguments[] | undefined {
  return PATTERNS.find(({ pattern }) => pattern.test(name))?.recipes;
}

/** Gives an object the state that most of its methods need. */
export function prepared(object) {
  if (object?.setPrivateKey !== undefined) object.setPrivateKey(bytes());
  return object;
}
