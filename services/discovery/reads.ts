/**
 * Finds out which fields a service looks for in a JSON body, whatever its validator and its messages. Guests share
 * `JSON.parse` with the probe, so the parsed body can note each property that is read. Flows are replayed without this.
 */
import { createHmac } from "node:crypto";
import { afterCall, type Foreign } from "./frameworks/framework.ts";

/** An HMAC that the service has computed. */
export type Computed = { readonly payload: string; readonly digest: Buffer };

export type Reads = {
  /** The service has parsed the body as JSON. */
  isParsed: boolean;
  /** It has listed the keys, as it does to copy or store the whole body. */
  isListed: boolean;
  /** In the order of their first reading, including those that the body lacks. */
  readonly paths: string[][];
};

/** Frameworks, loggers and the language look for these. */
const INCIDENTAL =
  /^(?:[_$@].*|then|catch|toJSON|length|constructor|prototype|inspect|pipe|nodeType|tagName|asymmetricMatch|isJoi|csrf_?[tT]oken|access_token|apikey|errors?|stack)$/;

/** `body` is the text that `send` sends. */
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
    // What the program adds is not a field of the request.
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

/** Guests share the class with the probe. Returns the function that ends the watch. */
export function watchHmacs(computed: Computed[]): () => void {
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
