/**
 * When the servers probably carried out each call, judging by the events that it caused. This only guides a checker, so
 * it may be wrong. It draws nothing and schedules nothing, and only a run whose check asks for it has it.
 */
import type { HistoryEvent, Operation } from "../../checkers/history.ts";
import type { Hint } from "../../checkers/linearizability/guided.ts";
import type { Insight } from "../../checkers/linearizability/plain/checker.ts";
import { WALL_OFFSET_US_MAX } from "../../sim/clock.ts";
import { EPOCH_US } from "../../sim/control.ts";
import type { EventId, Incarnation } from "../../sim/kernel.ts";
import type { Scenario, ScenarioContext } from "../scenario.ts";
import { behavioursOf } from "../../sim/behaviours.ts";
import { isRefusal } from "./workload.ts";

/** The calls that one event has invoked. A handshake comes before the request, so the last round trip counts. */
type Request = { readonly host: string; open: number; trips: number; arrival: number };
type Call = { readonly request: Request; readonly invoked: number; readonly words: readonly string[]; reply: number };
/** A value of `agree`, or a record of a journal. */
type Entry = { readonly text: string; readonly at: number };
/** What an event inherits from the one that scheduled it. `departure` is when its chain last left another host. */
type Chain = {
  readonly request: Request | null;
  readonly trips: number;
  readonly host: string | null;
  readonly scheduled: number;
  readonly departure: number;
};

const NO_CHAIN: Chain = { request: null, trips: 0, host: null, scheduled: 0, departure: 0 };

export class CallOrder {
  readonly #chains: Map<EventId, Chain> = new Map();
  /** By time and argument, which late answers and compositions leave as they are. */
  readonly #calls: Map<string, Call> = new Map();
  readonly #open: Map<number, Call> = new Map();
  readonly #agreed: Entry[] = [];
  readonly #journaled: Entry[] = [];
  #chain: Chain = NO_CHAIN;
  #invoked: Request | null = null;
  #isOnHost = false;
  /** All moments here are values of this counter, which also orders the replies of one event. */
  #now = 0;
  /** The fewest round trips with which a call has succeeded. */
  #tripsMin = Infinity;

  scheduled(id: EventId, insteadOf?: EventId): void {
    if (insteadOf !== undefined) this.#chains.set(id, this.#chains.get(insteadOf) ?? NO_CHAIN);
    else if (!this.#isOnHost) this.#chains.set(id, this.#chain);
    else {
      // This runs for every event, and a spread is several times slower.
      const { request, trips, host, departure } = this.#chain;
      this.#chains.set(id, { request, trips, host, scheduled: ++this.#now, departure });
    }
  }

  dropped(id: EventId): void {
    this.#chains.delete(id);
  }

  began(id: EventId, owner: Incarnation | null): void {
    const chain = this.#chains.get(id) ?? NO_CHAIN;
    this.#chains.delete(id);
    this.#chain = chain;
    this.#invoked = null;
    this.#isOnHost = owner !== null;
    if (owner === null || owner.hostName === chain.host) return;
    const host = owner.hostName;
    const request = host === chain.request?.host && chain.request.open === 0 ? null : chain.request;
    const trips = chain.trips + Number(chain.host === request?.host);
    if (request !== null && trips > request.trips) Object.assign(request, { trips, arrival: ++this.#now });
    this.#chain = { request, trips, host, scheduled: 0, departure: chain.scheduled };
  }

  recorded(host: string, { type, process, timeUs, value }: HistoryEvent): void {
    if (type === "invoke") {
      const request = (this.#invoked ??= { host, open: 0, trips: 0, arrival: ++this.#now });
      const text = JSON.stringify(value);
      const call = { request, invoked: this.#now, words: wordsIn(text), reply: 0 };
      request.open++;
      this.#calls.set(`${timeUs} ${text}`, call);
      this.#open.set(process, call);
      this.#chain = { ...NO_CHAIN, request, host };
    }
    const call = this.#open.get(process);
    if (type === "invoke" || call === undefined) return;
    this.#open.delete(process);
    call.request.open--;
    if (type !== "ok") return;
    call.reply = this.#chain.departure;
    this.#tripsMin = Math.min(this.#tripsMin, call.request.trips);
  }

  readonly agreed = (text: string): void => void this.#agreed.push({ text, at: ++this.#now });

  journaled(step: unknown): void {
    const { verb, json } = Object(step);
    if (verb === "apply") this.#journaled.push({ text: String(json), at: ++this.#now });
  }

  /**
   * The order in which the replies left the servers, and that in which the requests reached them. Both follow the last
   * attempt of a client that retries, although an earlier one may have taken effect. So a log gives a third order.
   */
  hints(): Hint[] {
    const callOf = ({ callUs, input }: Operation) => this.#calls.get(`${callUs} ${JSON.stringify(input)}`);
    const rankOf = (operation: Operation, isByReply: boolean): number => {
      const call = callOf(operation);
      if (call === undefined || (operation.isPending && call.request.trips < this.#tripsMin)) return Infinity;
      return Math.max(call.request.arrival, isByReply ? call.reply : 0);
    };
    const log = this.#agreed.length > 0 ? this.#agreed : this.#journaled;
    let places: Map<Call | undefined, number> | undefined;
    const byLog: Hint = (operation) => {
      const place = (places ??= placesIn(log, [...this.#calls.values()])).get(callOf(operation)) ?? Number.NaN;
      return place < Infinity || (place === Infinity && operation.isPending) ? place : rankOf(operation, true);
    };
    return [(it) => rankOf(it, true), (it) => rankOf(it, false), ...(log.length > 0 ? [byLog] : [])];
  }
}

function wordsIn(text: string | undefined): string[] {
  return text?.match(/[\w.-]+/g) ?? [];
}

/** For each call with a word that no other has: the first entry with that word since its invocation, or Infinity. */
function placesIn(log: readonly Entry[], calls: readonly Call[]): Map<Call, number> {
  const owners = new Map<string, Call | null>();
  for (const call of calls) for (const word of new Set(call.words)) owners.set(word, owners.has(word) ? null : call);
  const places = new Map([...owners.values()].flatMap((call) => (call === null ? [] : [[call, Infinity]])));
  for (const { text, at } of log)
    for (const word of wordsIn(text)) {
      const call = owners.get(word);
      if (call && call.invoked < at && at < places.get(call)!) places.set(call, at);
    }
  return places;
}

/** What a plain model's checker gets besides the history. Without `known`, that is only what the scenario declares. */
export function insightOf(
  scenario: Scenario,
  context: ScenarioContext,
  known: Pick<Insight, "hints" | "firstFaultUs"> = { hints: [], firstFaultUs: 0 },
): Insight {
  const epochUs = scenario.clockStart?.(context).epochUs ?? EPOCH_US;
  const skewUs = scenario.clocks?.(context).offsetUsMax ?? WALL_OFFSET_US_MAX;
  return { ...known, epochUs, skewUs, isRefusal, isLenient: !behavioursOf(context.settings).checksModelsStrictly };
}
