/**
 * Finds out which fields a service reads from a JSON body, whichever validator it uses. The application shares
 * `JSON.parse` with the probe, so the parsed body can be replaced by a proxy that records each property read. Flows are
 * later replayed without the proxy.
 */
import { createHmac } from "node:crypto";
import { afterCall, type Foreign } from "./frameworks/framework.ts";

/** An HMAC that the service has computed. */
export type ComputedHmac = { readonly payload: string; readonly digest: Buffer };

export type Reads = {
  /** True if the service parsed the body as JSON. */
  isParsed: boolean;
  /** True if the service enumerated the keys of an object in the body, as it does to copy or store the whole body. */
  isListed: boolean;
  /** The paths of the fields that the service read, in order of first access. Includes fields that the body lacks. */
  readonly paths: string[][];
};

/**
 * Matches properties that frameworks, loggers and JavaScript itself look up on any object. These are not request
 * fields.
 */
const INCIDENTAL =
  /^(?:[_$@].*|then|catch|toJSON|length|constructor|prototype|inspect|pipe|nodeType|tagName|asymmetricMatch|isJoi|csrf_?[tT]oken|access_token|apikey|errors?|stack)$/;

/**
 * Runs `send`, and records which fields the service reads from `body`, the text that `send` transmits. Records nothing
 * if `body` is undefined.
 */
export async function watchingReads<T>(body: string | undefined, send: () => Promise<T>): Promise<[T, Reads]> {
  const reads: Reads = { isParsed: false, isListed: false, paths: [] };
  if (body === undefined) return [await send(), reads];
  const { parse } = JSON;
  JSON.parse = (text, reviver) => {
    const value: unknown = parse(text, reviver);
    if (String(text) !== body) return value;
    reads.isParsed = true;
    return watched(value, [], reads);
  };
  try {
    return [await send(), reads];
  } finally {
    JSON.parse = parse;
  }
}

function watched(value: unknown, path: readonly string[], reads: Reads): unknown {
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) return value.map((each, i) => (i === 0 ? watched(each, [...path, "0"], reads) : each));
  const seen = new Set<string>();
  const note = (key: string | symbol): void => {
    if (typeof key !== "string" || seen.has(key) || key in Object.prototype || INCIDENTAL.test(key)) return;
    seen.add(key);
    if (/^[A-Za-z][\w-]*$/.test(key)) reads.paths.push([...path, key]);
  };
  const members = Object.entries(value).map(([key, each]) => [key, watched(each, [...path, key], reads)]);
  return new Proxy(Object.fromEntries(members), {
    get: (target, key) => {
      note(key);
      return Reflect.get(target, key);
    },
    has: (target, key) => {
      note(key);
      return Reflect.has(target, key);
    },
    // A property that the program sets itself is not a field of the request, so later reads of it are ignored.
    set: (target, key, given) => {
      seen.add(String(key));
      return Reflect.set(target, key, given);
    },
    ownKeys: (target) => {
      reads.isListed = true;
      return Reflect.ownKeys(target);
    },
  });
}

/**
 * Appends each HMAC that the application computes to `computed`, by patching the `Hmac` class that it shares with the
 * probe. Returns a function that removes the patch.
 */
export function watchHmacs(computed: ComputedHmac[]): () => void {
  const prototype: Foreign = Object.getPrototypeOf(createHmac("sha256", ""));
  const { update, digest } = prototype;
  const payloads = new WeakMap<object, string>();
  afterCall(prototype, "update", (self, [data]) => payloads.set(self, (payloads.get(self) ?? "") + Buffer.from(data)));
  prototype.digest = function (encoding?: BufferEncoding): unknown {
    const result = digest.call(this, encoding);
    computed.push({ payload: payloads.get(this) ?? "", digest: Buffer.from(result, encoding) });
    return result;
  };
  return () => void Object.assign(prototype, { update, digest });
}
