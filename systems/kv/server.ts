/**
 * A server of the KV store: one member of the Raft group, with a port for clients.
 *
 * A write goes through the log, and gets its reply when it is applied. Reads are linearizable through ReadIndex (Raft
 * thesis, section 6.4), and each attempt gets its own read index. A client may request a stale read instead.
 *
 * The server publishes "kv.applied" for each command, "kv.read" for each read, and "kv.transfer" when it starts a
 * leadership transfer (checkers/kv/record.ts).
 */
import type { KvAppliedRecord, KvTransferRecord } from "../../checkers/kv/record.ts";
import type { Address, DatagramSocket, Host, Program } from "../../sim/host.ts";
import type { Admission } from "../raft/boot.ts";
import type { Entry, NodeId } from "../raft/message.ts";
import { type RaftNode, startRaftNode } from "../raft/node.ts";
import { isAdminMessage, type KvAdminMessage } from "./admin-protocol.ts";
import { hostOf, newIdAt } from "../raft/identities.ts";
import { type Command, encodeCommand } from "./command.ts";
import type { KvServerSettings } from "./options.ts";
import {
  clientName,
  type KvMessage,
  type KvReply,
  type KvRequest,
  type KvStatus,
  type KvSubject,
  kvCodec,
  subjectKey,
  subjectOf,
} from "./protocol.ts";
import { type CommandResult, KvStore } from "./store.ts";
import { datagrams, type KvTransport } from "./transport.ts";
import { type Waiting, WaitingClients } from "./waiting.ts";

/** A server of the store, with its ports for other members and for clients. */
export type KvMember = {
  readonly id: NodeId;
  readonly host: string;
  readonly raftPort: number;
  readonly clientPort: number;
};

/** The options of `kvServer`. */
export type KvServerOptions = {
  /** All servers of the store. Each server finds its own entry by the name of its host. */
  readonly members: readonly KvMember[];
  /**
   * Enables membership changes. This many of `members`, from the start of the list, form the initial group, and an
   * operator may add the others (admin.ts). The ids in `members` must then be 1, 2, … in order. By default, the
   * membership is fixed.
   */
  readonly founders?: number;
  /** The index and term after which the log of a new group begins. Default: 0. */
  readonly firstPosition?: { readonly index: number; readonly term: number } | undefined;
  /** The server's limits and Raft options. Start from `KV_SERVER_DEFAULTS`. */
  readonly settings: KvServerSettings;
  /** The transport on which the server accepts clients. Default: datagrams. */
  readonly transport?: KvTransport;
  /** The folder of the server's files. Default: "/raft". */
  readonly folder?: string;
  /** Called once the port for clients is open. */
  readonly onServing?: (host: Host, node: RaftNode) => void;
};

const DIRECTORY = "/raft";
/** The largest member id that messages and files can hold. */
export const MEMBER_ID_MAX = 0xffff;

/**
 * Returns the program that every server of the KV store runs. The program throws RangeError on a host that is not in
 * `members`.
 */
export function kvServer(options: KvServerOptions): Program {
  return async (host) => {
    const self = options.members.find((member) => member.host === host.name);
    if (self === undefined) throw new RangeError(`Host ${JSON.stringify(host.name)} is not a member of the store.`);
    const { founders, firstPosition } = options;
    const server = new KvServer(host, options);
    const raftAddressOf = ({ host: name, raftPort: port }: KvMember): Address => ({ host: name, port });
    const members = options.members
      .slice(0, founders)
      .map((member) => ({ id: member.id, address: raftAddressOf(member) }));
    const newId = newIdAt(self.id, options.members.length, host.boot.incarnation);
    const admission: Admission = {
      // If the ids are used up, pass a function that refuses. It is called only if the disk needs a new id, so a server
      // with an intact disk can always start.
      newId: newId <= MEMBER_ID_MAX ? newId : () => refuseNewId(host),
      addressOf: (id) => {
        const member = hostOf(options.members, id);
        return member === undefined ? undefined : raftAddressOf(member);
      },
    };
    const { raft } = options.settings;
    const node = await startRaftNode(host, {
      id: self.id,
      members,
      options: raft,
      stateMachine: server.store,
      directory: options.folder ?? DIRECTORY,
      ...(firstPosition && { firstPosition, firstState: server.store.snapshot() }),
      ...(founders === undefined ? {} : { admission }),
    });
    if (node === null) return;
    server.serve(node, self.clientPort);
    options.onServing?.(host, node);
  };
}

function refuseNewId({ name, boot }: Host): never {
  throw new RangeError(
    `${name} needs a new member id, but its incarnation ${boot.incarnation} gives an id above ${MEMBER_ID_MAX}. ` +
      "After the loss of a directory, use the smallest incarnation that is above all earlier boots.",
  );
}

class KvServer {
  readonly store: KvStore;
  readonly #host: Host;
  readonly #options: KvServerOptions;
  #node: RaftNode | null = null;
  #socket: DatagramSocket<KvMessage> | null = null;
  readonly #waiting = new WaitingClients();

  constructor(host: Host, options: KvServerOptions) {
    const { settings } = options;
    this.#host = host;
    this.#options = options;
    this.store = new KvStore(settings, {
      onApplied: (entry, result, command) => {
        host.observe(
          "kv.applied",
          (): KvAppliedRecord => ({
            host: host.name,
            index: entry.index,
            command,
            result,
            store: this.store.summary(),
          }),
        );
        this.#onApplied(entry, result, command);
      },
      // Entries that a snapshot covers are never applied here, so forget the waiting clients. They will time out and
      // retry.
      onRestored: () => this.#waiting.clear(),
      mark: (name) => host.mark(name),
    });
  }

  serve(node: RaftNode, port: number): void {
    this.#node = node;
    const { transport = datagrams } = this.#options;
    this.#socket = transport(this.#host, {
      port,
      codec: kvCodec,
      onMessage: (message, from) => {
        if (isAdminMessage(message)) this.#onAdmin(node, message, from);
        else if (message.kind !== "reply") this.#onRequest(node, message, from);
      },
      sync: true,
    });
  }

  #onAdmin(node: RaftNode, message: KvAdminMessage, from: Address): void {
    const { request } = message;
    if (message.kind === "group") {
      const { id: member, isLeader, term, configuration } = node;
      this.#socket?.send(from, { kind: "group-reply", request, member, isLeader, term, configuration });
    } else if (message.kind === "change") {
      const refusal = node.changeMembers(message.change);
      this.#socket?.send(from, { kind: "change-reply", request, refusal });
    }
  }

  #onRequest(node: RaftNode, request: KvRequest, from: Address): void {
    if (request.kind === "get") this.#read(node, request, from);
    else if (request.kind === "transfer") {
      const isStarted = node.transferLeadership(request.to);
      if (isStarted) this.#host.observe("kv.transfer", (): KvTransferRecord => ({ term: node.term, to: request.to }));
      this.#reply(from, request.request, isStarted ? "ok" : "not-leader", { subject: subjectOf(request, from) });
    } else this.#propose(node, request, from);
  }

  #read(node: RaftNode, request: KvRequest & { readonly kind: "get" }, from: Address): void {
    const { key, request: attempt } = request;
    if (request.isStaleOk) {
      this.#reply(from, attempt, "ok", this.#find(key, from));
      return;
    }
    if (!node.isLeader && !this.#options.settings.hasFollowerReads) {
      this.#reply(from, attempt, "not-leader");
      return;
    }
    node.read((isConfirmed) => {
      if (isConfirmed) this.#reply(from, attempt, "ok", this.#find(key, from));
      else this.#reply(from, attempt, "retry");
    });
  }

  #find(key: string, from: Address): { readonly subject: KvSubject; readonly value: string | null } {
    const value = this.store.get(key);
    this.#host.observe("kv.read", () => ({ key, value, client: from.host }));
    return { subject: { kind: "get", key }, value };
  }

  #propose(node: RaftNode, request: KvRequest & { readonly kind: "register" | "write" }, from: Address): void {
    const command = subjectKey(subjectOf(request, from));
    // A retry waits for its first attempt's entry only within the same term. An entry of an earlier term may have been
    // lost without this server knowing.
    if (node.isLeader && this.#waiting.join({ command, term: node.term, from, request: request.request })) {
      this.#host.mark("kv.retry-joined");
      return;
    }
    if (this.#waiting.size >= this.#options.settings.pendingMax) {
      this.#host.mark("kv.too-many-pending");
      this.#reply(from, request.request, "retry");
      return;
    }
    const { term } = node;
    const index = node.propose(this.#encode(request, from));
    if (index === 0) this.#reply(from, request.request, "not-leader");
    else this.#releaseLost(this.#waiting.add(index, { command, term, from, request: request.request }));
  }

  #encode(request: KvRequest & { readonly kind: "register" | "write" }, from: Address): Uint8Array {
    const proposedUs = Math.max(0, this.#host.clock.wallUs());
    if (request.kind === "register") {
      const { registration } = request;
      return encodeCommand({ kind: "register", proposedUs, client: clientName(from), registration });
    }
    const { session, sequence, write } = request;
    return encodeCommand({ kind: "write", proposedUs, session, sequence, write });
  }

  #onApplied(entry: Entry, result: CommandResult, command: Command): void {
    const { answered, lost } = this.#waiting.applied(entry.index, entry.term);
    this.#releaseLost(lost);
    if (answered === null) return;
    const { from, request } = answered;
    const subject = subjectOfCommand(command);
    switch (result.status) {
      case "registered":
        this.#reply(from, request, "ok", { subject, session: result.session });
        break;
      case "applied":
        this.#reply(from, request, "ok", { subject, isSwapped: result.isSwapped });
        break;
      case "unknown-session":
      case "stale-sequence":
        this.#reply(from, request, result.status, { subject });
        break;
    }
  }

  /**
   * Asks clients to retry if other entries have replaced their commands in the log. They must not get the results of
   * those other entries.
   */
  #releaseLost(lost: readonly Waiting[]): void {
    for (const { from, request } of lost) {
      this.#host.mark("kv.proposal-lost");
      this.#reply(from, request, "retry");
    }
  }

  /**
   * Converts a Raft member id to the id by which clients know that member's host. The two differ once a host has
   * rejoined under a new member id.
   */
  #serverOf(member: NodeId): NodeId {
    return this.#options.founders === undefined ? member : (hostOf(this.#options.members, member)?.id ?? 0);
  }

  #reply(
    to: Address,
    request: number,
    status: KvStatus,
    result: Partial<Pick<KvReply, "subject" | "value" | "isSwapped" | "session">> = {},
  ): void {
    const { subject = null, value = null, isSwapped = false, session = 0 } = result;
    const leader = this.#serverOf(this.#node?.leader ?? 0);
    const reply: KvReply = { kind: "reply", request, status, subject, value, isSwapped, session, leader };
    this.#socket?.send(to, reply);
  }
}

function subjectOfCommand(command: Command): KvSubject {
  if (command.kind === "register") {
    const { client, registration } = command;
    return { kind: "register", client, registration };
  }
  return { kind: "write", session: command.session, sequence: command.sequence };
}
