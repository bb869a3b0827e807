/**
 * Serves the requests of KV clients at one member. The leader takes writes, and replies when they are applied. Any
 * member that knows a leader serves linearizable reads. Each reply names the leader, so that clients move to it.
 *
 * It publishes "kv.applied" for each command, and "kv.read" for each read (checkers/kv/record.ts).
 */
import type { KvAppliedRecord } from "../../checkers/kv/record.ts";
import type { Address, Channel, Host } from "../../sim/host.ts";
import { drawNonce } from "../raft/group-id.ts";
import type { AppliedCommand } from "../raft/replica/command-format.ts";
import type { Member } from "../raft/replica/member.ts";
import { type Write, withValues } from "./command.ts";
import { type KvReply, type KvRequest, type KvStatus, subjectOf } from "./protocol.ts";
import type { Store } from "./store.ts";
import type { Reply } from "./transport.ts";
import { textOfValue, valueOfText } from "./value.ts";

type Attempt<Kind extends KvRequest["kind"] = KvRequest["kind"]> = {
  readonly request: KvRequest & { readonly kind: Kind };
  readonly from: Address;
  readonly reply: Reply;
};
type Result = Partial<Pick<KvReply, "value" | "isSwapped" | "session">>;

export class Service {
  /** Null while the member replays its log at the start. */
  member: Member<Store, Write> | null = null;
  readonly #host: Host;
  readonly #members: readonly string[];
  readonly #applied: Channel<KvAppliedRecord>;
  /** For each session with a write in progress, the client's latest attempt of that write, which gets the reply. */
  readonly #waiting: Map<number, Attempt<"write">> = new Map();

  constructor(host: Host, members: readonly string[]) {
    this.#host = host;
    this.#members = members;
    this.#applied = host.channel("kv.applied");
  }

  onRequest(request: KvRequest, from: Address, reply: Reply): void {
    const { node, problem, machine } = this.member!;
    const attempt = { request, from, reply };
    if (node === null || problem !== null) this.#reply(attempt, "not-leader");
    else if (request.kind === "get" && (request.isStaleOk || node.leader !== 0)) this.#read({ request, from, reply });
    else if (!node.isLeader) this.#reply(attempt, "not-leader");
    else if (request.kind === "write") this.#submit({ request, from, reply });
    // Register a session by replying with a random id. That needs no log entry, because the first write creates the
    // session. The client numbers its writes above `highest`, so they are not taken for retries of an expired session.
    else {
      const value = valueOfText(String(machine.sessions.highest));
      this.#reply(attempt, "ok", { session: drawNonce(this.#host.random), value });
    }
  }

  #read(attempt: Attempt<"get">): void {
    const member = this.member!;
    const { key, isStaleOk } = attempt.request;
    const answer = (): void => {
      const value = member.machine.state.values.get(key) ?? null;
      this.#host.observe("kv.read", () => ({ key, value: value && textOfValue(value), client: attempt.from.host }));
      this.#reply(attempt, "ok", { value });
    };
    if (isStaleOk) answer();
    else member.calls.tryRead((isConfirmed) => (isConfirmed ? answer() : this.#reply(attempt, "retry")));
  }

  #submit(attempt: Attempt<"write">): void {
    const { session, sequence, write } = attempt.request;
    const pending = this.#waiting.get(session)?.request.sequence ?? -1;
    if (sequence < pending) return;
    this.#waiting.set(session, attempt);
    // Do not submit a retry of a pending write again, but let it wait for that write's result. Clients that retry
    // faster than the log commits would otherwise fill the log with duplicates, and the overload would sustain itself.
    if (sequence === pending) this.#host.mark("kv.retry-joined");
    else
      this.member!.machine.submit(write, { client: String(session), sequence }).catch(() =>
        this.#finish(session, sequence, "retry"),
      );
  }

  onApplied({ index, submission, outcome, isRepeated, state }: AppliedCommand<Store, Write>): void {
    if (isRepeated) this.#host.mark("kv.command-repeated");
    if (this.#waiting.size === 0 && !this.#applied.hasSubscribers) return;
    const { client, sequence = 0, command } = submission;
    const session = Number(client);
    const isSwapped = "result" in outcome && outcome.result === true;
    if (this.#applied.hasSubscribers) {
      const result = "result" in outcome ? { isSwapped, isRepeated } : null;
      const error = "error" in outcome && { error: String(Object(outcome.error).message) };
      const write = withValues(command, textOfValue);
      const values = () => new Map(Array.from(state.values, ([key, value]) => [key, textOfValue(value)]));
      this.#applied.publish({ index, session, sequence, write, result, ...error, values });
    }
    this.#finish(session, sequence, "result" in outcome ? "ok" : "unknown-session", { isSwapped });
  }

  #finish(session: number, sequence: number, status: KvStatus, result?: Result): void {
    const attempt = this.#waiting.get(session);
    if (attempt?.request.sequence !== sequence) return;
    this.#waiting.delete(session);
    this.#reply(attempt, status, result);
  }

  #reply({ request, from, reply }: Attempt, status: KvStatus, result: Result = {}): void {
    const { node, problem, group } = this.member!;
    const { value = null, isSwapped = false, session = 0 } = result;
    const name = node === null || problem !== null ? undefined : group.nameOf(node.leader);
    const leader = this.#members.indexOf(name ?? "") + 1;
    const subject = subjectOf(request, from);
    reply({ kind: "reply", request: request.request, status, subject, value, isSwapped, session, leader });
  }
}
