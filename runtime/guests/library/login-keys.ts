/**
 * Records the keys that guests derive from their passwords for a SCRAM login. A SCRAM server must prove that it knows
 * the password, so an emulated login that accepts any password needs these keys.
 */
import { eventHooks } from "../../engine/event-hooks.ts";

/** The salt that an emulated SCRAM login gives its clients. Keys with any other salt are not recorded. */
export const LOGIN_SALT: Buffer = Buffer.from("seedbed");

const keys: Set<string> = new Set();

/** Records `key`, a guest's result of PBKDF2, until the end of the run, if `salt` is that of an emulated login. */
export function noteDerivedKey(salt: unknown, key: ArrayBuffer | Uint8Array): void {
  const bytes = ArrayBuffer.isView(salt) ? Buffer.from(salt.buffer, salt.byteOffset, salt.byteLength) : null;
  if (!bytes?.equals(LOGIN_SALT)) return;
  if (keys.size === 0) eventHooks().afterRun.push(() => keys.clear());
  keys.add(Buffer.from(new Uint8Array(key)).toString("hex"));
}

/** Returns the salted passwords that the guests of this run have derived so far. */
export function loginKeys(): Buffer[] {
  return [...keys].map((key) => Buffer.from(key, "hex"));
}
