/**
 * A client process of the workload. It sends calls to the stores, and remembers its last read so that later calls can
 * be based on that read.
 */
import type { PlainJson } from "../../checkers/history.ts";
import type { StoreAnswer, StoreClient } from "../../systems/crdt-store/client.ts";
import type { StoreCall, StoreContext } from "../../systems/crdt-store/kind.ts";
import { type StoreRequest, callOf, isRead } from "./history.ts";
import type { Outcome, PlannedOperation } from "../../run/scenario.ts";

const AGREE_PAUSE_US = 25_000;

type Read = { readonly held: PlainJson; readonly shown: PlainJson; readonly clock: PlainJson | null };

type Resolve = (value: PlainJson, shown: PlainJson) => PlainJson;

export class StoreProcess {
  readonly #client: StoreClient;
  /** How many other replicas must have an update before it is acknowledged. */
  readonly #copies: number;
  /** For types without causal contexts, rewrites a call's argument to name the elements that the last read returned. */
  readonly #resolve: Resolve | undefined;
  /** The last successful read, from any store. Null before the first one. */
  #read: Read | null = null;

  constructor(client: StoreClient, copies: number, resolve: Resolve | undefined) {
    this.#client = client;
    this.#copies = copies;
    this.#resolve = resolve;
  }

  async invoke(operation: PlannedOperation): Promise<Outcome> {
    const { at, value, isOfRead } = operation.value as StoreRequest;
    if (operation.f === "agree") {
      const isAgreed = await this.#client.agree(AGREE_PAUSE_US, value as readonly string[] | undefined);
      return isAgreed ? { type: "ok" } : { type: "fail", error: "the replicas differ" };
    }
    if (isRead(operation.f)) {
      const answer = await this.#client.read(at);
      this.#remember(answer);
      return outcomeOf(answer, "fail", {});
    }
    const call = callOf(operation);
    const read = isOfRead === true ? this.#read : null;
    if (read === null) return outcomeOf(await this.#client.update(at, call, this.#copies), "info", {});
    const { call: made, told } = this.#baseOnRead(call, read);
    return outcomeOf(await this.#client.update(at, made, this.#copies), "info", told);
  }

  #remember(answer: StoreAnswer): void {
    if (answer.kind !== "answer") return;
    const { held, value, context } = answer.reply;
    this.#read = {
      held: plain(held ?? {}),
      shown: plain(value ?? null),
      clock: context === undefined ? null : plain(context),
    };
  }

  /**
   * Bases a call on an earlier read, by rewriting its argument or attaching the read's context. Returns the new call,
   * and in `told` the extra fields that the history records for it.
   */
  #baseOnRead(
    call: StoreCall,
    { held, shown, clock }: Read,
  ): { call: StoreCall; told: { readonly [name: string]: PlainJson } } {
    if (this.#resolve !== undefined) {
      const asked = this.#resolve(plain(call.value), shown);
      return { call: { ...call, value: asked }, told: { asked } };
    }
    const context: StoreContext = { held, clock: clock ?? {} };
    return { call: { ...call, context }, told: { observed: held } };
  }
}

/** Casts a value to PlainJson, which is safe because the stores' messages are JSON. */
function plain(value: StoreCall["value"]): PlainJson {
  return value as PlainJson;
}

/**
 * Converts a store's response into the operation's outcome. `silence` is the outcome of a timeout: "fail" for a read,
 * and "info" for an update, which may have taken effect.
 */
function outcomeOf(
  answer: StoreAnswer,
  silence: "fail" | "info",
  more: { readonly [name: string]: PlainJson },
): Outcome {
  if (answer.kind === "silence") return { type: silence, error: "no answer" };
  if (answer.kind === "moved") return { type: "info", error: "the store has booted since" };
  if (answer.kind === "refused") return { type: "fail", error: answer.error };
  const { id, told, held, value, state, trimmed } = answer.reply;
  const result: { [name: string]: unknown } = { id: id ?? null, told: told ?? null, held: held ?? {} };
  if (value !== undefined) result["shown"] = value;
  if (state !== undefined) result["state"] = state;
  if (trimmed !== undefined) result["trimmed"] = trimmed;
  Object.assign(result, more);
  return { type: "ok", result: result as NonNullable<StoreRequest["value"]> };
}
