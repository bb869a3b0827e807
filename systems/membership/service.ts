/**
 * A datagram service through which programs on other hosts use a node's replicated map and multicast, and its client.
 *
 * An update is sent only once, so its outcome is unknown if no response arrives. A read is retried up to a limit. A
 * request that the network duplicates is executed once per boot of the node. Every response names its command and key,
 * and a client that receives another request's response fails the run.
 */
import type { Address, DatagramSocket, Host } from "../../sim/host.ts";
import { Clock } from "../crdt/causal/clock.ts";
import { CrdtError } from "../crdt/violation.ts";
import { jsonCodec } from "../kit/json-codec.ts";
import { plainClock } from "./kv/entry.ts";
import type { KvContext, KvReading, KvUpdate, KvValue, Membership } from "./membership.ts";

/** A key's version vector as sent in messages: counters by actor. */
export type PlainContext = { readonly [actor: string]: number };

/** A value as plain data: fields by kind and name. */
export type PlainValue = {
  readonly sets: { readonly [field: string]: readonly string[] };
  readonly registers: { readonly [field: string]: readonly string[] };
  readonly flags: { readonly [field: string]: boolean };
  readonly counters: { readonly [field: string]: number };
};

type ServiceRequest =
  | {
      readonly type: "update";
      readonly key: string;
      readonly context: PlainContext | null;
      readonly updates: readonly KvUpdate[];
    }
  | { readonly type: "read"; readonly key: string }
  | { readonly type: "send"; readonly topic: string; readonly text: string };

export type ServiceAnswer =
  | { readonly type: "value"; readonly key: string; readonly value: PlainValue; readonly context: PlainContext }
  | { readonly type: "sent"; readonly multicast: string }
  | { readonly type: "refused"; readonly error: string };

/**
 * A request or response. `command` identifies the client, its boot and the request, because `id` alone is not unique
 * among clients.
 */
type Message = (ServiceRequest | ServiceAnswer) & { readonly id: number; readonly command: string };

/** The number of recent requests remembered in order to detect duplicates. The oldest is dropped first. */
const SEEN_MAX = 1_000;

/** Serves clients' requests to the replicated map and multicast on the given port. */
export function serveMembership(host: Host, membership: Membership, port: number): void {
  const seen = new Set<string>();
  const socket: DatagramSocket<Message> = host.net.open<Message>({
    port,
    codec: jsonCodec<Message>(),
    onMessage: async (message, from) => {
      const name = `${from.host}:${from.port}/${message.id}`;
      if (seen.has(name)) return;
      seen.add(name);
      if (seen.size > SEEN_MAX) seen.delete(seen.values().next().value!); // the set is not empty
      const answer = await answerOf(membership, message);
      if (answer !== null) socket.send(from, { ...answer, id: message.id, command: message.command });
    },
  });
}

async function answerOf(membership: Membership, message: Message): Promise<ServiceAnswer | null> {
  const { kv, multicast } = membership;
  switch (message.type) {
    case "read":
      return valueAnswer(kv.read(message.key));
    case "send":
      return { type: "sent", multicast: multicast.send(message.topic, new TextEncoder().encode(message.text)) };
    case "update":
      try {
        const result = await kv.requestOp(message.key, contextOf(message.context), message.updates);
        return result.kind === "ok" ? valueAnswer(result) : { type: "refused", error: result.error };
      } catch (error) {
        if (!(error instanceof CrdtError)) throw error;
        return { type: "refused", error: "invalid" };
      }
    default:
      return null;
  }
}

export function contextOf(plain: PlainContext | null): KvContext | null {
  if (plain === null) return null;
  return Clock.of(Object.entries(plain).map(([actor, counter]) => ({ actor, counter })));
}

function valueAnswer({ key, value, context }: KvReading): ServiceAnswer {
  return { type: "value", key, value: plainOf(value), context: plainClock({ clock: context }) };
}

export function plainOf(value: KvValue): PlainValue {
  return {
    sets: Object.fromEntries(value.sets),
    registers: Object.fromEntries(value.registers),
    flags: Object.fromEntries(value.flags),
    counters: Object.fromEntries(value.counters),
  };
}

function isAnswer(message: Message): message is Message & ServiceAnswer {
  return message.type === "value" || message.type === "sent" || message.type === "refused";
}

function identityOf(command: string, message: ServiceRequest | ServiceAnswer): { command: string; key?: string } {
  return "key" in message ? { command, key: message.key } : { command };
}

export type MembershipClient = {
  /** Sends an update of a key to `node`. Resolves to its response, or to null on timeout. */
  update(
    node: string,
    request: { readonly key: string; readonly context?: PlainContext; readonly updates: readonly KvUpdate[] },
  ): Promise<ServiceAnswer | null>;
  read(node: string, key: string): Promise<ServiceAnswer | null>;
  /** Asks `node` to multicast a text. Resolves to its response, or to null on timeout. */
  send(node: string, topic: string, text: string): Promise<ServiceAnswer | null>;
};

export type MembershipClientOptions = {
  /** The service's port at every node. */
  readonly port: number;
  readonly attemptTimeoutUs: number;
  /** Maximum number of attempts of a read. */
  readonly readAttempts: number;
};

/** Creates a client of the membership service, with its own ephemeral port on the host. */
export function createMembershipClient(host: Host, options: MembershipClientOptions): MembershipClient {
  const waiting = new Map<number, (answer: Message) => void>();
  // Start at a random id, because a node may still remember the request ids of this client's previous boot.
  let nextId = host.random.uint32();
  const socket = host.net.open<Message>({
    port: 0,
    codec: jsonCodec<Message>(),
    onMessage: (message) => {
      waiting.get(message.id)?.(message);
    },
  });
  const ask = (to: Address, request: ServiceRequest): Promise<ServiceAnswer | null> =>
    new Promise((resolve) => {
      const id = nextId++;
      const command = `${host.name}/${host.boot.incarnation}/${id}`;
      const settle = (answer: ServiceAnswer | null): void => {
        if (!waiting.delete(id)) return;
        timer.cancel();
        resolve(answer);
      };
      const timer = host.timers.after(options.attemptTimeoutUs, () => settle(null));
      waiting.set(id, (message) => {
        if (!isAnswer(message)) return;
        const asked = identityOf(command, request);
        const answered = identityOf(message.command, message.type === "value" ? message : request);
        const isOwn = asked.command === answered.command && asked.key === answered.key;
        host.always(isOwn, "membership-answers-own-command", () => ({ asked, answered }));
        settle(message);
      });
      socket.send(to, { ...request, id, command });
    });
  const at = (node: string): Address => ({ host: node, port: options.port });
  return {
    update: (node, { key, context, updates }) =>
      ask(at(node), { type: "update", key, context: context ?? null, updates }),
    read: async (node, key) => {
      for (let attempt = 1; attempt < options.readAttempts; attempt++) {
        const answer = await ask(at(node), { type: "read", key });
        if (answer !== null) return answer;
      }
      return ask(at(node), { type: "read", key });
    },
    send: (node, topic, text) => ask(at(node), { type: "send", topic, text }),
  };
}
