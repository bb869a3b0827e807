/** The server's side of SCRAM-SHA-256 (RFC 5802 and 7677), without channel binding. */
import { createHash, createHmac, pbkdf2Sync, randomBytes, timingSafeEqual } from "node:crypto";
import type { Authenticator } from "../wire/handshake.ts";
import { protocolError } from "../wire/input.ts";

/** The PBKDF2 iteration count, which equals Postgres's default. */
const ITERATIONS = 4_096;
const CLIENT_FIRST = /^([ny],,)(n=[^,]*,r=([!-+\--~]+)(?:,.*)?)$/s;
const CLIENT_FINAL = /^(c=([^,]*),r=([^,]*)(?:,.*)?),p=([A-Za-z\d+/]{43}=)$/s;
/**
 * The characters that SASLprep maps to a space (RFC 3454, table C.1.2), and below those that it removes (table B.1).
 */
const SPACES = /[\u00a0\u1680\u2000-\u200b\u202f\u205f\u3000]/g;
const IGNORED = /\u034f|[\u180b-\u180d]|[\ufe00-\ufe0f]|\u200d|[\u00ad\u1806\u200c\u2060\ufeff]/g;

const hmac = (key: Buffer, text: string): Buffer => createHmac("sha256", key).update(text).digest();
const sha256 = (bytes: Uint8Array): Buffer => createHash("sha256").update(bytes).digest();

/**
 * Returns an authenticator that accepts any user name with the right password. Both the raw and the SASLprep-normalised
 * password are valid, because libpq applies SASLprep unless the password has a prohibited character, and some clients
 * never apply it.
 */
export function scramAuthenticator(password: string): Authenticator {
  const salt = randomBytes(16);
  const prepared = password.replace(SPACES, " ").replace(IGNORED, "").normalize("NFKC");
  const keys = [...new Set([password, prepared || password])].map((form) => {
    const salted = pbkdf2Sync(form, salt, ITERATIONS, 32, "sha256");
    return { stored: sha256(hmac(salted, "Client Key")), server: hmac(salted, "Server Key") };
  });
  return (first) => {
    const [, header, bare, clientNonce] = CLIENT_FIRST.exec(first) ?? [];
    if (header === undefined) throw protocolError("malformed SCRAM message");
    const nonce = clientNonce + randomBytes(18).toString("base64");
    const challenge = `r=${nonce},s=${salt.toString("base64")},i=${ITERATIONS}`;
    const verify = (final: string): string | null => {
      const [, signed, binding, repeated, proof] = CLIENT_FINAL.exec(final) ?? [];
      if (proof === undefined || binding !== btoa(header) || repeated !== nonce)
        throw protocolError("malformed SCRAM message");
      const exchange = `${bare},${challenge},${signed}`;
      const key = keys.find(({ stored }) => {
        const signature = hmac(stored, exchange);
        return timingSafeEqual(sha256(Buffer.from(proof, "base64").map((byte, i) => byte ^ signature[i]!)), stored);
      });
      return key === undefined ? null : `v=${hmac(key.server, exchange).toString("base64")}`;
    };
    return { challenge, verify };
  };
}
