/** Learns how requests to a route must be signed, from the HMACs that its handler computes and from its responses. */
import type { Signature, Step } from "../flows/flow.ts";
import { hmacOf } from "../flows/signature.ts";
import { type Outcome, textOf } from "./caller.ts";
import type { Sources } from "./sources.ts";
import { distinct } from "./words.ts";
import type { ComputedHmac } from "./reads.ts";

export type Signing = Pick<Step, "sign"> & Required<Pick<Step, "headers">>;

export const SIGNATURE: RegExp = /signature|hmac|-sign?$|hook-(?:secret|token)|gitlab-token/;
export const COMPANION: RegExp =
  /(?:event|hook|message|svix|delivery)-id$|-(?:delivery|timestamp|event|event-type|topic|domain)$/;

const TIMED = "$time.$body";
/**
 * Common formats of a signature header, each with its usual signing options. The options are used if no HMAC is
 * observed, as when a library has its own implementation.
 */
const FORMS: readonly (readonly [string, Omit<Signature, "secret">])[] = [
  ["$signature", {}],
  ["sha256=$signature", {}],
  ["t=$time,v1=$signature", { payload: TIMED }],
  ["v0=$signature", { payload: "v0:$time:$body" }],
  ["v1,$signature", { payload: `$(webhook-id).${TIMED}`, key: "base64" }],
  ["v1=$signature", { payload: TIMED }],
  ["ts=$time;h1=$signature", { payload: "$time:$body" }],
  ["sha1=$signature", { algorithm: "sha1" }],
  ["sha512=$signature", { algorithm: "sha512" }],
];
const ALGORITHMS = { 20: "sha1", 32: "sha256", 64: "sha512" } as const;
const SECRETS_MAX = 4;

/**
 * Returns a way of signing that the route accepts, or null if no signature changes its response. `names` are the
 * headers to send.
 */
export async function signingOf(
  { env, text }: Sources,
  names: readonly string[],
  send: (signing: Signing) => Promise<Outcome>,
): Promise<Signing | null> {
  const variables = Object.keys(env).filter((name) => env[name] !== "");
  const secrets = distinct([/HOOK|SIGN|HMAC/, /SECRET/].flatMap((word) => variables.filter((name) => word.test(name))));
  const isStandard = /["'](?:svix|standardwebhooks)["']/.test(text);
  const all = new Set([...names, ...(isStandard ? ["webhook-id", "webhook-timestamp", "webhook-signature"] : [])]);
  const headersOf = (form: string, time: string): Signing["headers"] =>
    Object.fromEntries(
      [...all].map((name) => [name, SIGNATURE.test(name) ? form : /timestamp/.test(name) ? time : "msg_$id"]),
    );
  const shown = ({ response, reads }: Outcome): string =>
    `${response.status} ${reads.paths} ${textOf(response).replace(/\S*\d\S*/g, "")}`;
  if (![...all].some((name) => SIGNATURE.test(name))) return null;
  for (const time of variables.length === 0 ? [] : ["$time", "$millis"])
    for (const [form, usual] of [...FORMS, ["$secret", {}] as const])
      for (const encoding of ["hex", "base64"] as const) {
        const wrong = { ...usual, secret: variables[0]!, payload: "wrong", encoding };
        const refused = await send({ headers: headersOf(form.replace("$secret", "x"), time), sign: wrong });
        for (const name of refused.headersRead ?? []) if (COMPANION.test(name)) all.add(name);
        const seen = (refused.hmacs ?? []).flatMap((each) => signaturesOf(each, refused, env));
        const guessed = secrets.slice(0, SECRETS_MAX).map((secret) => ({ secret, ...usual }));
        for (const sign of seen.length > 0 ? seen : guessed) {
          const signing = { headers: headersOf(form, time), sign: { ...sign, encoding } };
          const outcome = await send(signing);
          const isRefused =
            /signature|timestamp|hmac/i.test(textOf(outcome.response)) || outcome.response.status === 401;
          if (shown(outcome) !== shown(refused) && !isRefused) return signing;
        }
      }
  return null;
}

/**
 * Returns the signing configurations that reproduce an observed HMAC from an environment variable. In their payload,
 * the request's body, time and id are replaced by placeholders.
 */
function signaturesOf({ payload, digest }: ComputedHmac, { request }: Outcome, env: Sources["env"]): Signature[] {
  const algorithm = ALGORITHMS[digest.length as 32];
  if (algorithm === undefined || !payload.includes(request.body!)) return [];
  const [id, value] = Object.entries(request.headers).find(([name]) => /-(?:id|delivery)$/.test(name)) ?? [];
  const timed = payload
    .replace(request.body!, "$body")
    .replace(/\d{13}/, "$millis")
    .replace(/\d{10}/, "$time");
  const template = value === undefined ? timed : timed.replace(value, `$(${id})`);
  return Object.keys(env)
    .flatMap((secret) =>
      ([{}, { key: "base64" }, { key: "hex" }] as const).map((key) => ({
        secret,
        payload: template,
        algorithm,
        ...key,
      })),
    )
    .filter((sign) => hmacOf(sign, env[sign.secret]!, payload).equals(digest));
}
