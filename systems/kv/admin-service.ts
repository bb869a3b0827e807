/**
 * Passes the calls of `createKvAdmin` on to a server's replica. It publishes "kv.transfer" when it starts a leadership
 * transfer (checkers/kv/record.ts).
 */
import type { KvTransferRecord } from "../../checkers/kv/record.ts";
import type { Host } from "../../sim/host.ts";
import { NO_CONFIGURATION } from "../raft/configuration.ts";
import { type Replica, ReplicaError } from "../raft/index.ts";
import type { Member } from "../raft/replica/member.ts";
import { replicaOf } from "../raft/replica.ts";
import type { GroupView } from "./admin.ts";
import type { Write } from "./command.ts";
import type { AdminCall, AdminReply } from "./protocol.ts";
import type { Store } from "./store.ts";
import type { Reply } from "./transport.ts";

/** The size of the pieces in which a backup is sent. */
const PIECE_BYTES = 262_144;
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

  async onCall(call: AdminCall, reply: Reply): Promise<void> {
    const last = (outcome: object): AdminReply => ({
      kind: "admin-reply",
      json: JSON.stringify(outcome),
      bytes: NO_BYTES,
    });
    try {
      if (call.method !== "backup") return reply(last({ result: await this.#perform(call) }));
      const { bytes, ...result } = await this.replica.backup();
      const pieces: AdminReply[] = [];
      for (let at = 0; at < bytes.length; at += PIECE_BYTES)
        pieces.push({ kind: "admin-reply", json: "", bytes: bytes.subarray(at, at + PIECE_BYTES) });
      reply(...pieces, last({ result }));
    } catch (error) {
      // Send expected errors to the client. They include RangeError, for an invalid name or timeout in the call.
      if (!(error instanceof ReplicaError || error instanceof RangeError)) throw error;
      reply(last({ error: { code: error instanceof ReplicaError ? error.code : "refused", message: error.message } }));
    }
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
