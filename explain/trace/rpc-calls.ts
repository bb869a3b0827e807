/** Reassembles the datagrams of the `rpc` library into the calls that a program made. */
import type { Message } from "./messages.ts";

/** The type of the first datagram of an RPC call. That datagram is sent from the caller's own stack. */
export const RPC_HELLO = "rpc-hello";

/**
 * The text shown for an RPC call whose connection handshake never completed, so that the call's name was never sent.
 */
export const UNNAMED_CALL = "a call";

const HANDSHAKE: readonly unknown[] = [RPC_HELLO, "rpc-ticket"];

/** Returns the type that the program gave a datagram, or null if it has none or belongs to the RPC handshake. */
export function ownType({ type = null }: { readonly type?: string | null }): string | null {
  return HANDSHAKE.includes(type) ? null : type;
}

/**
 * Matches the JSON of an RPC datagram. A pattern is used instead of a parser, because long datagrams are cut in the
 * middle.
 */
const DATAGRAM = /^\{"type":"([^"]*)",(?:"(args|value|error)":(.*),)?"id":"([\d.]+)"(?:,"ticket":\[[\d,]*\])?\}$/s;

/**
 * Merges the datagrams of each RPC call into one request with its reply, dropping handshakes and retries. A datagram's
 * `text` must be its JSON.
 */
export function withRpcCalls(messages: readonly Message[]): Message[] {
  const calls = new Map<string, Message>();
  return messages.flatMap((message) => {
    const [, type, field, json = "undefined", id] = DATAGRAM.exec(message.text!) ?? [];
    const { from, to, arrivals } = message;
    const key = type === RPC_HELLO || field === "args" ? `${from} ${to} ${id}` : `${to} ${from} ${id}`;
    const call = calls.get(key);
    // Start with a placeholder text, because the call's name is sent only after its handshake has succeeded.
    if (call === undefined && type === RPC_HELLO)
      return calls.set(key, { ...message, text: UNNAMED_CALL, arrivals: [], isRequest: true }).get(key)!;
    if (HANDSHAKE.includes(type ?? message.text)) return [];
    if (call === undefined) return message;
    const text = field === "error" ? `error ${json.replace(/,"code":"\w+"$/, "")}` : json;
    if (field === "args") Object.assign(call, { text: `${type}(${json.slice(1, -1)})` });
    else call.reply ??= { ...message, text, arrivals: [], isReply: true };
    // Keep only the earliest arrival, because later copies of a request or reply have no effect.
    const known = (field === "args" ? call : call.reply!).arrivals;
    if (arrivals.length > 0) known[0] = Math.min(...known, ...arrivals);
    return [];
  });
}
