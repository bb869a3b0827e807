/** Signs a request as the sender of a webhook does (docs/services/mail-webhooks.md). */
import { createHmac } from "node:crypto";
import type { Signature } from "./flow.ts";
import type { HttpRequest } from "./http.ts";

export function hmacOf({ algorithm = "sha256", key }: Signature, secret: string, payload: string): Buffer {
  const bytes = key === undefined ? secret : Buffer.from(secret.replace(/^whsec_/, ""), key);
  return createHmac(algorithm, bytes).update(payload).digest();
}

/**
 * Returns the signed request. It replaces `$signature`, `$secret`, `$time` and `$millis` in the headers, and `$secret`
 * in the path.
 */
export function signed(request: HttpRequest, sign: Signature, secret: string, nowMs: number): HttpRequest {
  const timed = (text: string): string =>
    text.replace(/\$(time|millis)\b/g, (_, unit) => String(Math.floor(unit === "time" ? nowMs / 1000 : nowMs)));
  const payload = timed(sign.payload ?? "$body").replace(/\$body\b|\$\(([\w-]+)\)/g, (_, header?: string) =>
    header === undefined ? (request.body ?? "") : timed(request.headers[header.toLowerCase()] ?? ""),
  );
  const signature = hmacOf(sign, secret, payload).toString(sign.encoding ?? "hex");
  const headers = Object.entries(request.headers).map(([name, value]) => [
    name,
    timed(value).replace(/\$(signature|secret)\b/g, (_, part) => (part === "secret" ? secret : signature)),
  ]);
  const path = request.path.replace(/\$secret\b/g, () => encodeURIComponent(secret));
  return { ...request, path, headers: Object.fromEntries(headers) };
}
