/** The Redis command WAIT, which blocks until enough replicas have the writes of its own connection. */
import { type Call, type Command, reads } from "../command.ts";
import { RedisError } from "../errors.ts";
import { integerOf } from "../numbers.ts";

const ON_REPLICA =
  "ERR WAIT cannot be used with replica instances. Please also note that since Redis 4.0 if a replica is configured to " +
  "be writable (which is not the default) writes to replicas are just local and are not propagated.";

/** Builds WAIT. `countOf` returns the number of replicas that have every write of the calling client. */
export function waitCommand(countOf: (call: Call) => number): Command {
  const run: Command["run"] = (call, [replicas, timeout]) => {
    if (call.redis.isReplica) throw new RedisError(ON_REPLICA);
    const wanted = integerOf(replicas!);
    const timeoutMs = integerOf(timeout!, () => new RedisError("ERR timeout is not an integer or out of range"));
    if (timeoutMs < 0) throw new RedisError("ERR timeout is negative");
    const poll = (isLate: boolean): number | undefined => {
      const count = countOf(call);
      return isLate || count >= wanted ? count : undefined;
    };
    return poll(false) ?? call.wait({ keys: [], timeoutMs, nested: poll(true)!, attempt: () => undefined, poll });
  };
  return reads(3, run, "noscript");
}
