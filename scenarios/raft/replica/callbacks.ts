/**
 * Tests the re-entrancy of a replica. While faults are injected, its `apply`, its state codec and a listener of
 * `onApplied` make random calls to that same replica. This file checks that no callback runs inside `apply`. The
 * simulated operator (operator.ts) also uses it to make random calls.
 */
import type { Host } from "../../../sim/host.ts";
import type { Random } from "../../../sim/random.ts";
import type { CallOptions } from "../../../systems/raft/index.ts";
import { jsonState } from "../../../systems/raft/replica-json.ts";
import type { Definition } from "./deploys.ts";
import { ignoreReplicaError, type Ledger } from "./ledger.ts";
import type { CheckedReplica } from "./model.ts";
import { drawLimits } from "./retries.ts";

/** A command that changes no key of the workload. */
const NO_OP = { f: "delete", key: "callback", value: null };
/** Probability that `apply` or a listener calls the replica. It is low, because every member may submit a command. */
const CALL_PER_MILLION = 30_000;
const CODEC_PER_MILLION = 300_000;
const STALL_US_MAX = 300_000;
const CALLS_MAX = 3;
/**
 * The client ids for submitted commands. All hosts share these ids and `SEQUENCES`, so that commands are repeated
 * concurrently, out of order, and long after their first attempt.
 */
const CLIENTS = ["__proto__", "é".repeat(128)];
const SEQUENCES = [0, 1, 2, 3, 0x1_0000_0000, Number.MAX_SAFE_INTEGER];

export class Callbacks<State, Command, Result> {
  readonly #host: Host;
  readonly #ledger: Ledger;
  readonly #random: Random;
  #replica: CheckedReplica<State, Command, Result> | null = null;
  #isInApply = false;

  constructor(host: Host, ledger: Ledger, random: Random) {
    this.#host = host;
    this.#ledger = ledger;
    this.#random = random;
  }

  /**
   * Wraps the options of `startReplica`, so that `apply`, and sometimes the state codec, make random calls back into
   * the replica.
   */
  wrap<Options extends Definition<State, Command, Result>>(options: Options): Options {
    const apply: Definition<State, Command, Result>["apply"] = (...given) => {
      this.#checkOutsideApply("apply");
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

  /**
   * Makes `replica` the target of the random calls, and adds an `onApplied` listener that sometimes calls it or stalls.
   * The replica must have been started with the options from `wrap`.
   */
  attach(replica: CheckedReplica<State, Command, Result>): void {
    this.#replica = replica;
    replica.onApplied(() => {
      this.#checkOutsideApply("a listener of onApplied");
      this.#callBack(CALL_PER_MILLION);
      const stalls = this.#ledger.isUnderFaults() && this.#random.chance(CALL_PER_MILLION);
      return stalls ? this.#host.timers.sleep(this.#random.between(1, STALL_US_MAX)) : undefined;
    });
  }

  /**
   * Makes a few random calls to the replica at once, sometimes with a shared timeout or abort signal. Resolves when all
   * calls have settled.
   */
  makeCalls(): Promise<unknown> {
    const random = this.#random;
    const replica = this.#replica!;
    if (random.chance(200_000)) {
      const cancel = replica.onApplied(() => void (random.chance(200_000) && cancel()));
    }
    const limits = random.chance(300_000) ? drawLimits(this.#host, random) : {};
    const calls = Array.from({ length: random.between(1, CALLS_MAX) }, () => this.#call(replica, limits));
    return Promise.all(calls);
  }

  #checkOutsideApply(what: string): void {
    this.#host.always(!this.#isInApply, "replica-applies-once", () => `${what} ran inside apply`);
  }

  #callBack(perMillion: number): void {
    const replica = this.#replica;
    const random = this.#random;
    if (replica === null || !this.#ledger.isUnderFaults() || !random.chance(perMillion)) return;
    this.#host.mark("kv.called-back");
    // Do not stop the replica in term 0, because the simulated operator would then erase its disk.
    if (random.chance(10_000) && replica.status().term > 0) void replica.stop();
    else void this.#call(replica, {});
  }

  /** Makes one random call to the replica, which changes neither the membership nor a key of the workload. */
  #call(replica: CheckedReplica<State, Command, Result>, limits: CallOptions): Promise<unknown> | undefined {
    const random = this.#random;
    const kind = random.below(100);
    const id = kind < 15 ? { client: random.pick(CLIENTS), sequence: random.pick(SEQUENCES) } : {};
    if (kind < 40) return replica.submit(NO_OP as Command, { ...limits, ...id }).catch(ignoreReplicaError);
    if (kind < 55)
      return replica.backup().catch((error) => (error instanceof TypeError ? undefined : ignoreReplicaError(error)));
    if (kind < 75) return replica.read(() => this.#checkOutsideApply("a query"), limits).catch(ignoreReplicaError);
    if (kind < 85) return replica.change({ kind: "remove", name: "no-such-host" }, limits).catch(ignoreReplicaError);
    try {
      if (kind < 90) replica.transferLeadership(random.pick(this.#ledger.nodes));
      else replica.readLocal((state) => (state as { values?: object }).values);
    } catch (error) {
      ignoreReplicaError(error);
    }
    return undefined;
  }
}
