/** The client of `seedbed/kv`, which validates its arguments and runs the store's client (../client.ts) on TCP. */
import type { Host } from "../../../sim/host.ts";
import { demand, demandLike } from "../../kit/demands.ts";
import { untilHostEnds } from "../../kit/host-end.ts";
import { createKvClient as createClient } from "../client.ts";
import { sizeOfWrite } from "../command.ts";
import type { KvOperation, Outcome } from "../operation.ts";
import { KV_CLIENT_DEFAULTS } from "../options.ts";
import { dialStreams } from "../transport.ts";
import { type KvOptions, settingsOf } from "./options.ts";

/**
 * A client of the KV store. It finds the leader, and retries until it succeeds or times out. It makes one call at a
 * time, so give each concurrent caller its own client.
 */
export type KvClient = {
  /**
   * Performs one operation, and reports failures in its outcome. A write takes effect at most once, however often the
   * client has to send it.
   *
   * @throws {RangeError} If the operation is malformed or larger than 1 MiB, or another call is in progress.
   */
  invoke(operation: KvOperation): Promise<Outcome>;
  /** Closes the client's connection. A call in progress ends at once, and later calls have the outcome "fail". */
  close(): void;
};

/** Maximum size of an operation's key and values in their encoding. Larger entries would delay Raft's heartbeats. */
const OPERATION_BYTES_MAX = 1_048_576;

/**
 * Creates a client of the KV store. Servers identify a client by its host's name and a port, so give each process its
 * own host name.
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
  const { members, clientPort: port, timeoutUs: operationTimeoutUs, attemptTimeoutUs } = settingsOf(options);
  const client = createClient(host, {
    servers: members.map((name, i) => ({ id: i + 1, address: { host: name, port } })),
    // Limit the attempts by time and not by count, because servers refuse many attempts in quick succession during an
    // election.
    settings: { ...KV_CLIENT_DEFAULTS, operationTimeoutUs, attemptTimeoutUs, attemptsMax: Number.MAX_SAFE_INTEGER },
    transport: dialStreams,
  });
  return {
    invoke: async (given) => {
      const operation = checkedCopy(given);
      const atEnd = (hasBegun: boolean): Outcome => ({
        type: hasBegun && operation.f !== "get" ? "info" : "fail",
        error: "the host has ended",
      });
      return await untilHostEnds(host, () => client.invoke(operation), atEnd);
    },
    close: () => client.close(),
  };
}

/** Validates an operation, and copies it so that the caller's later changes cannot alter a retry. */
function checkedCopy(given: KvOperation): KvOperation {
  demandLike("operation", given, { f: "", key: "" });
  const operation = copyOf(given);
  const bytes = sizeOfWrite(operation.f === "get" ? { f: "delete", key: operation.key } : operation);
  demand(bytes <= OPERATION_BYTES_MAX, "operation", `at most ${OPERATION_BYTES_MAX} bytes`, bytes);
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
