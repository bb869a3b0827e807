/**
 * A simple reference model of etcd's key-value API: a map on which requests are executed one at a time. It supports
 * puts, ranges, deletes and transactions with all their options, and the query for an election's leader.
 *
 * Requests and responses are etcd's messages as JSON, without zero values.
 */
import { answerRange, type Fields, holds, type KeyValue, listOf, rangeOf, textOf, withoutZeros } from "./requests.ts";

export type Change = { readonly type: "PUT" | "DELETE"; readonly kv: KeyValue };

/** The store as of a revision. `get` throws UnknownState if the key's value at that revision is unknown. */
export type View = {
  get(key: string): KeyValue | null;
  keys(): readonly string[];
  /** The store as of another revision. */
  at(revision: number): View;
};

export class UnknownState extends Error {}

/** The model's result for a request. `refused` is the reason why the store must refuse the request, or null. */
export type Executed = {
  readonly answer: Fields;
  readonly changes: readonly Change[];
  readonly refused: string | null;
};

/**
 * Executes a request on the model. `view` is the store before the request, and `revision` is assigned to its changes.
 * The response has no headers.
 */
export function execute(method: string, request: Fields, view: View, revision: number): Executed {
  const run = new Execution(view, revision);
  const answer = run.do(method, request);
  return { answer, changes: run.changes, refused: run.refused };
}

/** Returns the operations that a transaction's comparisons select, including those of nested transactions. */
export function selectedBy(txn: Fields, view: View): readonly Fields[] {
  const keysOf = (compare: Fields): ReadonlySet<string> => new Set([textOf(compare["key"]), ...view.keys()]);
  const succeeded = listOf(txn["compare"]).every((compare) =>
    holds(compare, present(compare, keysOf(compare), view.get)),
  );
  return listOf(txn[succeeded ? "success" : "failure"]).flatMap((operation) =>
    operation["request_txn"] === undefined ? [operation] : selectedBy(operation["request_txn"] as Fields, view),
  );
}

class Execution {
  readonly changes: Change[] = [];
  refused: string | null = null;
  readonly #view: View;
  readonly #revision: number;

  constructor(view: View, revision: number) {
    this.#view = view;
    this.#revision = revision;
  }

  do(method: string, request: Fields): Fields {
    if (method === "kv/put") return this.#put(request);
    if (method === "kv/deleterange") return this.#delete(request);
    if (method === "election/leader") return this.#leader(request);
    return method === "kv/txn" ? this.#txn(request) : this.#range(request);
  }

  #get(key: string): KeyValue | null {
    const change = this.changes.findLast(({ kv }) => kv.key === key);
    if (change !== undefined) return change.type === "PUT" ? change.kv : null;
    return this.#view.get(key);
  }

  #in(request: Fields): KeyValue[] {
    const keys = new Set([textOf(request["key"]), ...this.#view.keys(), ...this.changes.map(({ kv }) => kv.key)]);
    return present(request, keys, (key) => this.#get(key));
  }

  #put(request: Fields): Fields {
    const key = textOf(request["key"]);
    const before = this.#get(key);
    const keepsValue = request["ignore_value"] === true;
    const keepsLease = request["ignore_lease"] === true;
    if ((keepsValue || keepsLease) && before === null)
      this.refused = `${key} does not exist, so its value or lease cannot be kept`;
    const kv: KeyValue = {
      key,
      value: keepsValue ? (before?.value ?? "") : textOf(request["value"]),
      create_revision: before?.create_revision ?? this.#revision,
      mod_revision: this.#revision,
      version: (before?.version ?? 0) + 1,
      lease: keepsLease ? (before?.lease ?? "") : textOf(request["lease"]),
    };
    this.changes.push({ type: "PUT", kv });
    return request["prev_kv"] === true && before !== null ? { prev_kv: withoutZeros(before) } : {};
  }

  #delete(request: Fields): Fields {
    const found = this.#in(request);
    for (const { key } of found) this.changes.push({ type: "DELETE", kv: deleted(key, this.#revision) });
    return withoutZeros({
      deleted: found.length,
      prev_kvs: request["prev_kv"] === true ? found.map(withoutZeros) : [],
    });
  }

  /** Executes a range request. A range at a past revision does not see the writes of its own transaction. */
  #range(request: Fields): Fields {
    const past = Number(request["revision"] ?? 0);
    if (past <= 0) return answerRange(request, this.#in(request));
    const view = this.#view.at(past);
    return answerRange(
      request,
      present(request, new Set([textOf(request["key"]), ...view.keys()]), (key) => view.get(key)),
    );
  }

  /** Returns the leader of an election, which is the oldest key under the election's name. */
  #leader(request: Fields): Fields {
    const places = this.#view.keys().filter((key) => key.startsWith(`${textOf(request["name"])}/`));
    const [first] = places
      .map((key) => this.#get(key))
      .filter((kv) => kv !== null)
      .sort((a, b) => a.create_revision - b.create_revision);
    if (first === undefined) this.refused = "the election has no candidate";
    return first === undefined ? {} : { kv: withoutZeros(first) };
  }

  #txn(request: Fields): Fields {
    return this.#run(request, this.#decide(request));
  }

  /**
   * Evaluates all comparisons of a transaction, including nested ones, on the store as it was before the first write.
   */
  #decide(request: Fields): Decided {
    const succeeded = listOf(request["compare"]).every((compare) => holds(compare, this.#in(compare)));
    const branch = listOf(request[succeeded ? "success" : "failure"]);
    const nested = branch.map(({ request_txn: txn }) => (txn === undefined ? null : this.#decide(txn as Fields)));
    return { succeeded, nested };
  }

  #run(request: Fields, { succeeded, nested }: Decided): Fields {
    const responses = listOf(request[succeeded ? "success" : "failure"]).map((operation, i) => {
      const [name, inner] = Object.entries(operation)[0]!; // an operation has exactly one field
      const decided = nested[i] ?? null;
      const method = { request_put: "kv/put", request_delete_range: "kv/deleterange" }[name] ?? "kv/range";
      const answer = decided === null ? this.do(method, inner as Fields) : this.#run(inner as Fields, decided);
      return { [name.replace("request", "response")]: answer };
    });
    return withoutZeros({ succeeded, responses });
  }
}

type Decided = { readonly succeeded: boolean; readonly nested: readonly (Decided | null)[] };

function present(request: Fields, keys: ReadonlySet<string>, get: (key: string) => KeyValue | null): KeyValue[] {
  const found = [...keys].filter(rangeOf(request)).map(get);
  return found.filter((kv) => kv !== null).sort((a, b) => (a.key < b.key ? -1 : 1));
}

export function deleted(key: string, revision: number): KeyValue {
  return { key, value: "", create_revision: 0, mod_revision: revision, version: 0, lease: "" };
}
