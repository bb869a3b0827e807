/**
 * Tests the supervisor's message codecs. Most runs pass datagrams by reference; this wrapper makes a host encode and
 * decode each one, and checks that copies with one invalid field are rejected.
 */
import type { Host, Net } from "../../sim/host.ts";
import { DecodeError } from "../../systems/kit/decode-error.ts";
import { jsonCodec } from "../../systems/kit/json-codec.ts";

const NUMBERS = [null, 0, 1.5, "1"];
const BAD_VALUES: { readonly [field: string]: readonly unknown[] } = {
  format: [null, 2],
  type: ["other"],
  kind: ["other"],
  number: NUMBERS,
  session: NUMBERS,
  generation: NUMBERS,
  agent: [null, 1],
  task: [null],
  start: [null],
  from: [null],
  peers: [null],
  ended: [null],
  peerUrl: [null],
};

type Tree = { readonly [field: string]: unknown };

/** Returns all copies of a message in which exactly one field, at any depth, has an invalid value. */
function malformedCopiesOf(tree: Tree, isTop = true): Tree[] {
  return Object.entries(tree).flatMap(([field, value]) => {
    const own = isTop && field === "id" ? ["", "x1", "1x"] : (BAD_VALUES[field] ?? []);
    const inner =
      typeof value === "object" && value !== null && field !== "answer" ? malformedCopiesOf(value as Tree, false) : [];
    return [...own, ...inner].map((bad) => Object.assign(Array.isArray(tree) ? [] : {}, tree, { [field]: bad }));
  });
}

export function decoding(host: Host): Host {
  const json = jsonCodec<Tree & { readonly type: string }>();
  const tried = new Set<string>();
  const open: Net["open"] = (options) => {
    const { codec, onMessage } = options;
    const isRefused = (tree: Tree): boolean => {
      try {
        codec.decode(json.encode(tree as never));
        return false;
      } catch (error) {
        return error instanceof DecodeError;
      }
    };
    return host.net.open({
      ...options,
      onMessage: (message, from) => {
        const bytes = codec.encode(message);
        const tree = json.decode(bytes);
        if (!tried.has(tree.type))
          for (const bad of malformedCopiesOf(tree))
            host.always(isRefused(bad), "supervisor.rejects-malformed", () => JSON.stringify(bad));
        tried.add(tree.type);
        return onMessage(codec.decode(bytes), from);
      },
    });
  };
  const net = { open, listen: host.net.listen.bind(host.net), connect: host.net.connect.bind(host.net) };
  return new Proxy(host, {
    get: (_, name) => {
      const value: unknown = name === "net" ? net : Reflect.get(host, name);
      return typeof value === "function" ? value.bind(host) : value;
    },
  });
}
