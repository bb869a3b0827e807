/**
 * Makes the callbacks of one replica call that replica while faults are injected: `apply`, the state codec and a
 * listener of `onApplied`. It checks that no callback runs inside `apply`, and that a listener misses no command.
 */
import type { Host } from "../../sim/host.ts";
import type { Random } from "../../sim/random.ts";
import type { AppliedEvent, Replica } from "../../systems/raft/index.ts";
import { jsonState } from "../../systems/raft/replica-json.ts";
import type { Definition } from "./replica-deploys.ts";
import { ignoreReplicaError, type Ledger } from "./replica-ledger.ts";

/** A call of `apply`: its command as JSON, and the state object that it changed. A snapshot replaces that object. */
type Applied = { readonly command: string; readonly state: unknown };

/** A command that changes no key of the workload. */
const NO_OP = { f: "delete", key: "callback", value: null };
/** Probability that `apply` or a listener calls the replica. It is low, because every member may submit a command. */
const CALL_PER_MILLION = 30_000;
const CODEC_PER_MILLION = 300_000;
const STALL_US_MAX = 300_000;

export class Callbacks<State, Command, Result> {
  readonly #host: Host;
  readonly #ledger: Ledger;
  readonly #random: Random;
  #replica: Replica<State, Command, Result> | null = null;
  /** The calls of `apply` that the listener of `onApplied` has not yet seen. */
  readonly #unseen: Applied[] = [];
  /** The state object that the listener has followed since its last snapshot notice, or null if that is unknown. */
  #followed: unknown = null;
  #index = 0;
  #isInApply = false;

  constructor(host: Host, ledger: Ledger, random: Random) {
    this.#host = host;
    this.#ledger = ledger;
    this.#random = random;
  }

  /** Returns the options of `startReplica` with an `apply`, and sometimes a state codec, that call the replica. */
  wrap<Options extends Definition<State, Command, Result>>(options: Options): Options {
    const apply: Definition<State, Command, Result>["apply"] = (...given) => {
      const [state, command] = given;
      this.#checkOutsideApply("apply");
      if (this.#replica !== null) this.#unseen.push({ command: JSON.stringify(command), state });
      this.#isInApply = true;
      try {
        return options.apply(...given);
      } finally {
        this.#callBack(CALL_PER_MILLION);
        this.#isInApply = false;
      }
    };
    if (!this.#random.chance(CODEC_PER_MILLION)) return { ...options, apply };
    const codec = options.stateCodec ?? jsonState<State>();
    const afterCall = <T>(value: T): T => {
      this.#callBack(CODEC_PER_MILLION);
      return value;
    };
    const encode = (state: State): Uint8Array => afterCall(codec.encode(state));
    const decode = (bytes: Uint8Array): State => afterCall(codec.decode(bytes));
    return { ...options, apply, stateCodec: { encode, decode } };
  }

  /** Starts to watch and to call the replica that was started with the result of `wrap`. */
  attach(replica: Replica<State, Command, Result>): void {
    this.#replica = replica;
    replica.onApplied((event) => {
      this.#checkOutsideApply("a listener of onApplied");
      this.#checkEvent(replica, event);
      this.#callBack(CALL_PER_MILLION);
      const stalls = this.#ledger.isUnderFaults() && this.#random.chance(CALL_PER_MILLION);
      return stalls ? this.#host.timers.sleep(this.#random.between(1, STALL_US_MAX)) : undefined;
    });
  }

  #checkOutsideApply(what: string): void {
    this.#host.always(!this.#isInApply, "replica-applies-once", () => `${what} ran inside apply`);
  }

  #checkEvent(replica: Replica<State, Command, Result>, event: AppliedEvent<Command, Result>): void {
    const check = (holds: boolean, problem: string): void =>
      this.#host.always(holds, "replica-watches", () => `the event of onApplied at index ${event.index} ${problem}`);
    if (event.isSnapshot) {
      this.#host.mark("kv.watcher-skipped");
      check(event.index === replica.status().applied, "does not match the local state");
      this.#unseen.length = 0;
      this.#followed = null;
    } else {
      const next = this.#unseen.shift();
      this.#followed ??= next?.state;
      check(event.index > this.#index, `follows the index ${this.#index}`);
      check(next?.command === JSON.stringify(event.command), `is not the next applied command, ${next?.command}`);
      check(next?.state === this.#followed, "follows a snapshot without a notice");
    }
    this.#index = event.index;
  }

  #callBack(perMillion: number): void {
    const replica = this.#replica;
    const random = this.#random;
    if (replica === null || !this.#ledger.isUnderFaults() || !random.chance(perMillion)) return;
    this.#host.mark("kv.called-back");
    const kind = random.below(100);
    if (kind < 45) replica.read(() => this.#checkOutsideApply("a query")).catch(ignoreReplicaError);
    else if (kind < 75) replica.submit(NO_OP as Command).catch(ignoreReplicaError);
    else if (kind < 85) replica.removeMember("no-such-host").catch(ignoreReplicaError);
    else if (kind < 90) replica.transferLeadership(random.pick(this.#ledger.nodes));
    // The operator erases the disk of a replica that was stopped in term 0.
    else if (kind < 91 && replica.status().term > 0) void replica.stop();
    else if (replica.status().problem === null) replica.readLocal(() => null);
  }
}
