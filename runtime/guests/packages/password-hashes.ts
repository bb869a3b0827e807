/**
 * Replaces the native add-ons of bcrypt and argon2 with bcryptjs and hash-wasm, which compute the same hashes, whether
 * or not the add-on was built. The packages' own JavaScript still validates arguments and generates salts, which
 * therefore come from the seed.
 */
import * as fs from "node:fs";
import { createRequire } from "node:module";
import { collectIfLarge } from "../../processes/garbage.ts";
import { runAs } from "../../guards/guards.ts";
import type { Boot } from "../boot.ts";
import { GuestError } from "../errors.ts";
import type { Internal } from "../internals.ts";
import { makeWebAssembly } from "../wasm.ts";

/**
 * Virtual duration of an asynchronous hash, typical of common cost settings. Other requests run meanwhile, as in real
 * Node.
 */
const HASH_US = 50_000;
const RESULTS_MAX = 10_000;
const SALT = /^\$2[aby]?\$(\d\d)\$[./A-Za-z\d]{22}/;
const ARGON2_TYPES = ["argon2d", "argon2i", "argon2id"];
const ARGON2_VERSION = 0x13;

const require = createRequire(import.meta.url);
/** Cache of computed password hashes. A login repeats the computation of the sign-up, and so does every replay. */
const results = new Map<string, string>();

function remember(key: string, result: string): string {
  if (results.size >= RESULTS_MAX) results.clear();
  results.set(key, result);
  return result;
}

export function bcryptBinding({ soon }: Boot): Internal {
  const bcrypt = runAs(null, () => require("bcryptjs")) as typeof import("bcryptjs");
  const salt = (minor: string, rounds: number, seed: Uint8Array): string =>
    `$2${minor}$${String(Math.min(31, Math.max(4, rounds))).padStart(2, "0")}$${bcrypt.encodeBase64([...seed], 16)}`;
  const encrypt = (data: string | Buffer, given: string): string => {
    const [setting] = SALT.exec(given) ?? [];
    if (setting === undefined)
      throw new Error("Invalid salt. Salt must be in the form of: $Vers$log2(NumRounds)$saltvalue");
    const text = data.toString();
    if (typeof data !== "string" && !data.equals(Buffer.from(text)))
      throw new GuestError("bcrypt with bytes that are not UTF-8", "pass the password as a string.");
    return (
      results.get(setting + text) ??
      remember(
        setting + text,
        runAs(null, () => bcrypt.hashSync(text, setting)),
      )
    );
  };
  const compare = (data: string | Buffer, hash: string): boolean => SALT.test(hash) && encrypt(data, hash) === hash;
  const later =
    (delayUs: number, compute: (...args: never[]) => unknown) =>
    (...args: unknown[]): void => {
      const done = args.pop() as (error: unknown, result?: unknown) => void;
      const outcome = (): [unknown, unknown?] => {
        try {
          return [undefined, compute(...(args as never[]))];
        } catch (error) {
          return [error];
        }
      };
      soon(() => done(...outcome()), delayUs);
    };
  return {
    gen_salt_sync: salt,
    gen_salt: later(0, salt),
    encrypt_sync: encrypt,
    encrypt: later(HASH_US, encrypt),
    compare_sync: compare,
    compare: later(HASH_US, compare),
    get_rounds: (hash: string) => {
      if (!SALT.test(hash)) throw new Error("invalid hash provided");
      return Number(SALT.exec(hash)![1]);
    },
  };
}

/**
 * Returns the replacement for argon2's add-on. From version 0.40 on, the package passes one object and expects a
 * promise.
 */
export function argon2Binding({ soon }: Boot): Internal {
  const hash = (job: Internal): Promise<Buffer> => {
    const result = argon2(job);
    result.catch(() => {});
    return new Promise((resolve) => soon(() => resolve(result), HASH_US));
  };
  return {
    hash: (first: Internal, salt: Buffer, options: Internal, done?: (error: unknown, hash?: Buffer) => void) => {
      if (done === undefined) return hash(first);
      const { memoryCost: m, timeCost: t, parallelism: p, associatedData: data } = options;
      return void hash({ ...options, password: first, salt, m, t, p, data }).then((bytes) => done(null, bytes), done);
    },
  };
}

let argon2Functions: Internal | null = null;

/**
 * Computes an Argon2 hash. The promise settles within the current event, because guests compile WebAssembly
 * synchronously.
 */
async function argon2({ password, salt, secret, data, hashLength, m, t, p, version, type }: Internal): Promise<Buffer> {
  if (version !== ARGON2_VERSION || data?.length > 0 || password.length === 0)
    throw new GuestError("argon2 with associated data, version 16 or an empty password", "use its default options.");
  const key = JSON.stringify([password, salt, secret, hashLength, m, t, p, type]);
  argon2Functions ??= runAs(null, () => {
    const exports = {};
    const text = fs.readFileSync(require.resolve("hash-wasm/dist/argon2.umd.min.js"), "utf8");
    new Function("exports", "module", "WebAssembly", text)(exports, { exports }, makeWebAssembly());
    return exports;
  });
  // Each hash leaves its WebAssembly memory (64 MiB by default) as garbage, which does not trigger a collection on Node
  // 24.
  collectIfLarge();
  const options = { password, salt, secret, hashLength, memorySize: m, iterations: t, parallelism: p };
  return Buffer.from(results.get(key) ?? remember(key, await argon2Functions[ARGON2_TYPES[type]!](options)), "hex");
}
