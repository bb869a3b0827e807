/** The datagrams of `rpc` as the calls that a program made. */
import type { Message } from "./messages.ts";

/** The type of the first datagram of a call, which is sent from the caller's own stack. */
export const RPC_HELLO = "rpc-hello";

const HANDSHAKE: readonly unknown[] = [RPC_HELLO, "rpc-ticket"];

/** The type of a datagram, or null if it has none of the program's choosing. */
export function ownType({ type = null }: { readonly type?: string | null }): string | null {
  return HANDSHAKE.includes(type) ? null : type;
}

/** A long datagram has lost its middle, so this is not parsed as JSON. */
const DATAGRAM = /^\{"type":"([^"]*)",(?:"(args|value|error)":(.*),)?"id":"([\d.]+)"(?:,"ticket":\[[\d,]*\])?\}$/s;

/** Makes each call one request with its reply, without handshakes and retries. A datagram's `text` must be its JSON. */
export function withRpcCalls(messages: readonly Message[]): Message[] {
  const calls = new Map<string, Message>();
  return messages.flatMap((message) => {
    const [, type, field, json = "undefined", id] = DATAGRAM.exec(message.text!) ?? [];
    const { from, to, arrivals } = message;
    const key = type === RPC_HELLO || field === "args" ? `${from} ${to} ${id}` : `${to} ${from} ${id}`;
    const call = calls.get(key);
    // The name of a call is sent only once its handshake has succeeded.
    if (call === undefined && type === RPC_HELLO)
      return calls.set(key, { ...message, text: "a call", arrivals: [], isRequest: true }).get(key)!;
    if (HANDSHAKE.includes(type ?? message.text)) return [];
    if (call === undefined) return message;
    const text = field === "error" ? `error ${json.replace(/,"code":"\w+"$/, "")}` : json;
    if (field === "args") Object.assign(call, { text: `${type}(${json.slice(1, -1)})` });
    else call.reply ??= { ...message, text, arrivals: [], isReply: true };
    // Only the first copy has an effect.
    const known = (field === "args" ? call : call.reply!).arrivals;
    if (arrivals.length > 0) known[0] = Math.min(...known, ...arrivals);
    return [];
  });
}
