/**
 * Passes the calls of `createKvAdmin` on to a server's replica. It publishes "kv.transfer" when it starts a leadership
 * transfer (checkers/kv/record.ts).
 */
import type { KvTransferRecord } from "../../checkers/kv/record.ts";
import type { Host } from "../../sim/host.ts";
import type { Knob } from "../kit/knob.ts";
import { Chunks } from "../raft/chunks.ts";
import { NO_CONFIGURATION } from "../raft/configuration.ts";
import { type Replica, ReplicaError } from "../raft/index.ts";
import { streamBackup } from "../raft/replica/live-backup.ts";
import type { Member } from "../raft/replica/member.ts";
import { replicaOf } from "../raft/replica.ts";
import type { GroupView } from "./admin.ts";
import type { Write } from "./command.ts";
import type { AdminCall, AdminReply } from "./protocol.ts";
import type { Store } from "./store.ts";
import type { Drain, Reply } from "./transport.ts";

/** The size of the pieces in which a backup is sent. */
export const PIECE_BYTES: Knob = { value: 262_144 };
const NO_BYTES = new Uint8Array(0);

export class AdminService {
  readonly replica: Replica<Store, Write, boolean>;
  readonly #host: Host;
  readonly #member: Member<Store, Write>;

  constructor(host: Host, member: Member<Store, Write>) {
    this.#host = host;
    this.#member = member;
    this.replica = replicaOf(host, member);
  }

  async onCall(call: AdminCall, reply: Reply, drain: Drain): Promise<void> {
    try {
      if (call.method === "backup") await this.#sendBackup(reply, drain);
      else reply(last({ result: await this.#perform(call) }));
    } catch (error) {
      // Send expected errors to the client. They include RangeError, for an invalid name or timeout in the call.
      if (!(error instanceof ReplicaError || error instanceof RangeError)) throw error;
      reply(last({ error: { code: error instanceof ReplicaError ? error.code : "refused", message: error.message } }));
    }
  }

  /** Sends a backup while it is encoded, no faster than the client reads it. It is thus never in memory as a whole. */
  async #sendBackup(reply: Reply, drain: Drain): Promise<void> {
    const unsent: Uint8Array[] = [];
    const takePieces = (bytesMin: number): AdminReply[] => {
      const pieces: AdminReply[] = [];
      let rest = new Chunks(unsent.splice(0));
      for (; rest.length >= bytesMin; rest = rest.slice(PIECE_BYTES.value))
        pieces.push({ kind: "admin-reply", json: "", bytes: rest.read(0, PIECE_BYTES.value) });
      unsent.push(...rest.parts);
      return pieces;
    };
    const flush = async (): Promise<void> => {
      reply(...takePieces(PIECE_BYTES.value));
      if (!(await drain())) throw new ReplicaError("unavailable", "The client has closed its connection.");
    };
    const result = await streamBackup(this.#host, this.#member, { add: (bytes) => unsent.push(bytes), flush });
    reply(...takePieces(1), last({ result }));
  }

  #perform({ method, name, timeoutUs }: AdminCall): unknown {
    switch (method) {
      case "status":
      case "health":
        return this.replica[method]();
      case "addMember":
      case "removeMember":
      case "replaceMember":
        return this.replica[method](name, { timeoutUs });
      case "transferLeadership":
        return this.#transfer(name);
      default:
        return this.#view();
    }
  }

  #transfer(name: string): boolean {
    const { term } = this.replica.status();
    const isStarted = this.replica.transferLeadership(name);
    const to = this.#member.group.listed().find((member) => member.name === name)?.id ?? 0;
    if (isStarted) this.#host.observe("kv.transfer", (): KvTransferRecord => ({ term, to }));
    return isStarted;
  }

  #view(): GroupView {
    const { role, term } = this.replica.status();
    const { machine, node } = this.#member;
    const configuration = node?.configuration ?? NO_CONFIGURATION;
    return { member: machine.id, isLeader: role === "leader", term, configuration };
  }
}

/** Returns the last reply to a call, which has its outcome. */
function last(outcome: object): AdminReply {
  return { kind: "admin-reply", json: JSON.stringify(outcome), bytes: NO_BYTES };
}
