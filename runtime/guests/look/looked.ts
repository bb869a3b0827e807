/** What `seedbed try` learns of a service before it injects faults: types of what passes between the processes. */

/** none; the word itself; JSON with the word in each field; JSON with a number in each. */
export type Body = "none" | "text" | "json" | "numbers";

/** What a GET of the same path shows of what was written: the last of it, or all. */
export type Keeps = "last" | "all";

/** A request that the service knows. */
export type Known = {
  readonly method: string;
  readonly path: string;
  readonly fields: readonly string[];
  readonly body: Body;
  /** Null: it gave no answer. */
  readonly status: number | null;
  readonly keeps: Keeps | null;
};

export type Spoken =
  | { readonly speaks: "http"; readonly requests: readonly Known[] }
  | { readonly speaks: "websocket" }
  | { readonly speaks: "tcp" };

export type Retention = {
  readonly path: string;
  /** What each GET of the path leaves in memory; 0 when that does not grow, null when it could not be measured. */
  readonly bytes: number | null;
  /** The first line of an error that ended the service meanwhile. */
  readonly crash: string | null;
};

export type LookRequest = {
  readonly entry: string;
  readonly env: { readonly [name: string]: string };
  readonly replicas: number;
  /** A program that uses the service, where there is one: then nothing is guessed. */
  readonly client: string | null;
};

export type Looked = {
  /** What each port speaks; empty: the service does not listen. */
  readonly ports: readonly { readonly port: number; readonly spoken: Spoken | null }[];
  /** Of the GETs that succeed at the first port that speaks HTTP. */
  readonly retention: readonly Retention[];
  /** Other servers that it wanted and that are not there: "127.0.0.1:6379". */
  readonly missing: readonly string[];
  /** Why it ended by itself before anything was asked of it. */
  readonly trouble: string | null;
  /** The last lines that it printed, each once: a supervisor may have started it many times. */
  readonly printed: readonly string[];
  /** What the client says that it can be asked for (its export `operations`); null: it says nothing. */
  readonly operations: readonly unknown[] | null;
};
