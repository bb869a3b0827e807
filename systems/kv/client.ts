/**
 * The client of `seedbed/kv`. It validates each operation, and passes it to a pool of requesters (requester.ts), each
 * of which performs one operation at a time.
 */
import type { Host } from "../../sim/host.ts";
import { demand, demandLike } from "../kit/demands.ts";
import { untilHostEnds } from "../kit/host-end.ts";
import { commandBytesMax } from "../raft/options.ts";
import { HEADER_BYTES, sizeOfWrite } from "./command.ts";
import type { KvOperation, Outcome } from "./operation.ts";
import { type KvOptions, type KvSettings, settingsOf } from "./options.ts";
import { Requester, type Target } from "./requester.ts";

/**
 * A client of the KV store. It finds the leader, and retries until it succeeds or times out. Several calls may be
 * open at a time, and they take effect in any order.
 */
export type KvClient = {
  /**
   * Performs one operation, and reports failures in its outcome. A write takes effect at most once, however often the
   * client has to send it.
   *
   * @throws {RangeError} If the operation is malformed or larger than 1 MiB.
   */
  invoke(operation: KvOperation): Promise<Outcome>;
  /** Closes the client's connections. Calls in progress end at once, and later calls have the outcome "fail". */
  close(): void;
};

/** Maximum size of an operation's key and values in their encoding. Larger entries would delay Raft's heartbeats. */
const OPERATION_BYTES_MAX = 1_048_576;
/** Maximum number of operations that a client has in flight, each with its own session and sockets. Others wait. */
const REQUESTERS_MAX = 64;
const CLOSED = "the client is closed";

/**
 * Creates a client of the KV store.
 *
 * @throws {RangeError} If an option is invalid.
 * @example
 * ```ts
 * import type { Program } from "seedbed/host";
 * import { createKvClient } from "seedbed/kv";
 *
 * export const claimant: Program = async (host) => {
 *   const client = createKvClient(host, { members: ["n1"], raftPort: 7000, clientPort: 7001 });
 *   // Writes only if the key is absent.
 *   const outcome = await client.invoke({ f: "cas", key: "owner", value: [null, host.name] });
 *   if (outcome.type === "ok") host.log(outcome.result ? "This host is the owner." : "The key was taken.");
 *   else host.log(`The outcome is ${outcome.type}: ${outcome.error}.`);
 *   client.close();
 * };
 * ```
 */
export function createKvClient(host: Host, options: KvOptions): KvClient {
  const settings = settingsOf(options);
  const pool = new Pool(host, settings);
  const bytesMax = Math.min(OPERATION_BYTES_MAX, commandBytesMax(settings.raft) - HEADER_BYTES);
  return {
    invoke: async (given) => {
      const operation = checkedCopy(given, bytesMax);
      const atEnd = (hasBegun: boolean): Outcome => ({
        type: hasBegun && operation.f !== "get" ? "info" : "fail",
        error: "the host has ended",
      });
      return await untilHostEnds(host, () => pool.perform(operation), atEnd);
    },
    close: () => pool.close(),
  };
}

class Pool {
  readonly #host: Host;
  readonly #settings: KvSettings;
  readonly #target: Target;
  readonly #all: Requester[] = [];
  readonly #idle: Requester[] = [];
  /** The calls that wait for a requester, oldest first. */
  readonly #waiting: ((requester: Requester) => void)[] = [];
  #isClosed = false;

  constructor(host: Host, settings: KvSettings) {
    this.#host = host;
    this.#settings = settings;
    this.#target = { position: host.random.below(settings.members.length) };
  }

  async perform(operation: KvOperation): Promise<Outcome> {
    if (this.#isClosed) return { type: "fail", error: CLOSED };
    const deadlineUs = this.#host.clock.monotonicUs() + this.#settings.timeoutUs;
    const requester = this.#take() ?? (await new Promise<Requester>((resolve) => this.#waiting.push(resolve)));
    const outcome = await requester.perform(operation, deadlineUs);
    const next = this.#waiting.shift();
    if (next === undefined) this.#idle.push(requester);
    else next(requester);
    return this.#isClosed && outcome.type !== "ok" ? { type: outcome.type, error: CLOSED } : outcome;
  }

  #take(): Requester | undefined {
    if (this.#idle.length > 0 || this.#all.length === REQUESTERS_MAX) return this.#idle.pop();
    const requester = new Requester(this.#host, this.#settings, this.#target);
    this.#all.push(requester);
    return requester;
  }

  close(): void {
    this.#isClosed = true;
    for (const requester of this.#all.splice(0)) requester.close();
  }
}

/** Validates an operation, and copies it so that the caller's later changes cannot alter a retry. */
function checkedCopy(given: KvOperation, bytesMax: number): KvOperation {
  demandLike("operation", given, { f: "", key: "" });
  const operation = copyOf(given);
  const bytes = sizeOfWrite(operation.f === "get" ? { f: "delete", key: operation.key } : operation);
  demand(bytes <= bytesMax, "operation", `at most ${bytesMax} bytes`, bytes);
  return operation;
}

function copyOf(operation: KvOperation): KvOperation {
  const { f, key } = operation;
  switch (f) {
    case "get": {
      const { isStaleOk = false } = operation;
      demandLike("operation.isStaleOk", isStaleOk, false);
      return { f, key, isStaleOk };
    }
    case "put":
      demandLike("operation.value", operation.value, "");
      return { f, key, value: operation.value };
    case "cas": {
      const { value } = operation;
      demand(Array.isArray(value) && value.length === 2, "operation.value", "a pair [from, to]", value);
      const [from, to] = value;
      demand(from === null || typeof from === "string", "operation.value[0]", "a string or null", from);
      demandLike("operation.value[1]", to, "");
      return { f, key, value: [from, to] };
    }
    default:
      demand(f === "delete", "operation.f", '"get", "put", "delete" or "cas"', f);
      return { f: f satisfies "delete", key };
  }
}
