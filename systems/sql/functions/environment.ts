/** SQL functions that read the clock, the random number generator or the session's properties. */
import { TYPES, type Value } from "../types/index.ts";
import { type Environment, generic, type Overload, STABLE, type Traits, VOLATILE } from "./overload.ts";

function reading(names: string, type: string, traits: Traits, read: (environment: Environment) => Value): Overload[] {
  return generic(names, `-> ${type}`, () => (_, environment) => read(environment), traits);
}

function randomUuid({ random }: Environment): Value {
  const bytes = new Uint8Array(16).map(() => random.below(256));
  bytes[6] = (bytes[6]! & 0x0f) | 0x40;
  bytes[8] = (bytes[8]! & 0x3f) | 0x80;
  return TYPES.uuid.decode(bytes);
}

export const ENVIRONMENT: readonly Overload[] = [
  reading("now transaction_timestamp", "timestamptz", STABLE, ({ transactionUs }) => transactionUs),
  reading("statement_timestamp", "timestamptz", STABLE, ({ statementUs }) => statementUs),
  reading("clock_timestamp", "timestamptz", VOLATILE, (environment) => environment.clockUs()),
  reading(
    "random",
    "float8",
    VOLATILE,
    ({ random }) => ((random.uint32() >>> 12) + random.uint32() / 0x1_0000_0000) / 0x10_0000,
  ),
  reading("gen_random_uuid", "uuid", VOLATILE, randomUuid),
  reading("current_user session_user", "name", STABLE, ({ user }) => user),
  reading("current_database", "name", STABLE, ({ database }) => database),
  reading("pg_backend_pid", "int4", STABLE, ({ backendPid }) => backendPid),
].flat();
