/** Keeps the list of the clients' calls in the form that invariants get. */
import type { HistoryEvent } from "../../checkers/history.ts";
import { suggestion } from "../../nemesis/issue.ts";
import type { CallRecord } from "../clients/call-records.ts";
import { Copier, valueIn } from "./copies.ts";
import type { ClientCall } from "./definition.ts";

/** `await` and `JSON.stringify` read these fields on any object, so reading them on a call must not throw. */
const PROBED = ["then", "toJSON"];

/**
 * The prototype of the call objects that invariants get. Reading an unknown field throws, so that a typo is noticed.
 */
const UNKNOWN_FIELDS = new Proxy(
  {},
  {
    get: (target, field, call) => {
      if (typeof field === "symbol" || field in target || PROBED.includes(field)) return Reflect.get(target, field);
      throw new TypeError(`A call has no field "${field}". ${suggestion(field, Object.keys(call), "Its fields")}`);
    },
  },
);

export class ClientCalls {
  readonly #copier: Copier = new Copier();
  readonly #calls: ClientCall[] = [];
  readonly #positions: Map<CallRecord, number> = new Map();
  /**
   * The history entries that are not yet applied to `all`. They are applied lazily, because many tests never read
   * `all`.
   */
  #pending: Parameters<ClientCalls["record"]>[] = [];
  #frozen: readonly ClientCall[] = Object.freeze([]);

  get all(): readonly ClientCall[] {
    if (this.#pending.length === 0) return this.#frozen;
    for (const entry of this.#pending) this.#apply(...entry);
    this.#pending = [];
    this.#frozen = Object.freeze([...this.#calls]);
    return this.#frozen;
  }

  /** Adds an invocation, or updates its call with an outcome. A late reply updates the call a second time. */
  record(host: string, record: CallRecord, event: HistoryEvent): void {
    this.#pending.push([host, record, event]);
  }

  #apply(host: string, record: CallRecord, { type, f, key, value, result = value }: HistoryEvent): void {
    const position = this.#positions.get(record) ?? this.#calls.length;
    this.#positions.set(record, position);
    const input = type === "invoke" ? valueIn(this.#copier.copy(value)) : this.#calls[position]!.input;
    const output = type === "ok" ? valueIn(this.#copier.copy(result)) : null;
    const call = { __proto__: UNKNOWN_FIELDS, host, f, key, input, output, status: type === "invoke" ? "open" : type };
    this.#calls[position] = Object.freeze(call) as ClientCall;
  }
}
