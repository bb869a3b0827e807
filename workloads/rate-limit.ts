/** The `rateLimit` workload: all participants call one limiter, with one key, in bursts that exceed its limit. */
import { z } from "zod";
import { type Interval, ms } from "../checkers/holders.ts";
import type { HostRecords, Listeners, Monitor, Violation } from "../checkers/monitor.ts";
import { ALGORITHMS, firstExcess, QUIET_WINDOWS, type RateRules } from "../checkers/rates.ts";
import { watchMonitors } from "../run/monitors.ts";
import type { Eventually, PlannedOperation, Scenario } from "../run/scenario.ts";
import { isRefusal } from "../run/clients/workload.ts";
import type { Control } from "../sim/control.ts";
import { assemble, chaosFor } from "./assemble.ts";
import { type Awaitable, type Definition, hasServers, namedKinds, TIMEOUT_US, WITHIN_US } from "./definition.ts";
import { loadOf, sized } from "./load.ts";
import { faultTimes } from "./holder-watch.ts";
import type { Answer, Participant } from "./participant.ts";
import { type Poll, polled, type Stage } from "./polling.ts";

export type RateLimitFunctions = {
  /** Returns whether the limiter admits one call. It must not wait for a free slot. */
  readonly admit: () => Awaitable<boolean>;
};

export type RateLimitDefinition = Definition<RateLimitFunctions> & {
  /** How many calls of all participants together the limiter admits in `windowUs`. At most 1,000. */
  readonly limit: number;
  /** The period to which `limit` applies. */
  readonly windowUs: number;
  /**
   * The limiter's algorithm, which decides how many calls it may admit.
   * - "sliding-window": At most `limit` in any period of `windowUs`.
   * - "fixed-window": At most `limit` in each window. Windows lie on a grid, or each begins with a call. Use this also
   *   for a sliding window that is estimated from two counters.
   * - "token-bucket": At most `limit` at once, plus `limit` for each `windowUs` that passes, rounded up.
   * - "any" (default): The run must fit one of these. One call too many can pass, so name the algorithm if you know it.
   */
  readonly guarantee?: RateRules["guarantee"];
};

type Stages = "asks" | "admitted" | "rejected" | "unknown";
type Event = { readonly call: number; readonly stage: Stages };
type Call = { readonly host: string; readonly startUs: number; endUs: number; stage: Stages };

const LIMIT_MAX = 1_000;
/** Approximate number of calls in a run, unless exceeding the limit needs more. */
const CALLS = 300;
/** Maximum difference between two wall clocks without faults (docs/simulation/clocks.md). */
const OFFSET_US = 100_000;
const DRIFT_PPM = 400;
/** The share of runs with steady calls instead of bursts, if the limiter must keep its count across a restart. */
const STEADY_PER_MILLION = 500_000;
const ADMIT = { f: "admit", value: null };

const WORDS = { asks: null, admitted: "is admitted", rejected: "is rejected", unknown: "gets an error from admit()" };

/**
 * Builds a scenario that tests a rate limiter. It must admit no more calls than its limit allows, and must admit each
 * participant again after healing.
 *
 * @throws {UsageError} If a field is unknown or invalid.
 * @example
 * ```ts
 * import { rpc } from "seedbed";
 * import { rateLimit } from "seedbed/workloads";
 *
 * const api = rpc<{ admit(): boolean }>(7000, ["admit"]);
 *
 * export const limiter = rateLimit({
 *   server: (host) => {
 *     let admitted: number[] = [];
 *     api.serve(host, {
 *       admit: () => {
 *         const nowUs = host.clock.monotonicUs();
 *         admitted = admitted.filter((timeUs) => nowUs - timeUs < 1_000_000);
 *         if (admitted.length >= 5) return false;
 *         admitted.push(nowUs);
 *         return true;
 *       },
 *     });
 *   },
 *   participant: (host) => api.client(host, "n1"),
 *   limit: 5,
 *   windowUs: 1_000_000,
 *   guarantee: "sliding-window",
 * });
 * ```
 */
export function rateLimit(definition: RateLimitDefinition): Scenario {
  const { limit, windowUs, guarantee = "any", withinUs = WITHIN_US, timeoutUs = TIMEOUT_US } = definition ?? {};
  return assemble(definition, {
    workload: "rateLimit",
    fields: {
      limit: z.int().min(1).max(LIMIT_MAX),
      windowUs: z.int().min(10_000),
      guarantee: z.enum(ALGORITHMS).optional(),
    },
    operationNames: ["admit"],
    writes: ["admit"],
    signatures: { admit: "" },
    lastWrites: { admit: () => ADMIT },
    // Without a server, the participants hold the limiter's count, so they are not killed by default.
    killsParticipants: hasServers(definition ?? {}),
    measuresTime: true,
    usualCalls: CALLS / (definition?.participants ?? 3),
    loadMax: 3,
    hasOwnSchedule: true,
    invoker: (participant) => () => admit(participant),
    scenario: {
      title: `at most ${limit} calls are admitted in ${ms(windowUs)}`,
      settings: chaosFor(windowUs || 0),
      limits: { livenessUsMax: withinUs + timeoutUs * (2 * limit + 1) },
      operations: (random, context) =>
        (mustKeepCount(definition) && random.chance(STEADY_PER_MILLION) ? steady : bursts)(limit, windowUs)(
          random,
          context,
        ),
      // After healing, make more calls than any algorithm admits, to exhaust a counter that wrongly never expires.
      livenessOperations: (process, { clients }) =>
        Array.from({ length: Math.ceil((2 * limit + 1) / clients.length) }, () => ({ process, afterUs: 0, ...ADMIT })),
      watch: (control, context, options) => {
        const calls = new Calls(control, { limit, windowUs, guarantee }, definition.clocks?.(context).offsetUsMax);
        const { monitors } = watchMonitors(control, context.clients, options, [calls]);
        return { monitors, eventually: [admittedAgain({ control, context, definition }, QUIET_WINDOWS * windowUs)] };
      },
      sentences: () => ({
        admission: ({ stage }: Event, host) => WORDS[stage] && { text: WORDS[stage], about: [host] },
      }),
    },
  });
}

/**
 * Plans bursts of calls. Most follow a quiet period, after which the limiter's state is known. The rest start sooner,
 * to cross the end of a window.
 */
function bursts(limit: number, windowUs: number): Scenario["operations"] {
  return (random, { clients, settings }) => {
    const spacingUs = Math.ceil(
      settings.chaosUs / Math.max(3, sized({ settings }, CALLS) / (2 * limit + clients.length)),
    );
    const operations: PlannedOperation[] = [];
    let atUs = 0;
    let pauseUs = 0;
    while (atUs + pauseUs < settings.chaosUs) {
      const gapUs = random.chance(600_000) ? 1 : random.logarithmic(1, Math.ceil(windowUs / limit));
      const count = random.between(limit + 1, 3 * limit * loadOf({ settings })) + clients.length;
      for (let i = 0; i < count; i++) {
        const afterUs = i === 0 ? pauseUs : random.below(gapUs);
        operations.push({ process: random.below(clients.length), afterUs, isShared: true, ...ADMIT });
        atUs += afterUs;
      }
      const quietUs = Math.max(spacingUs, QUIET_WINDOWS * windowUs) + Math.ceil(windowUs / 4);
      pauseUs = random.below(windowUs) + (random.chance(700_000) ? quietUs : 0);
    }
    return operations;
  };
}

/** Returns true if the test says that a host which holds the limiter's count may crash. */
function mustKeepCount(definition: RateLimitDefinition): boolean {
  const named = namedKinds(definition.faults ?? {}, hasServers(definition) ? "servers" : "participants");
  return Boolean(definition.durable) || named.includes("kill") || named.includes("power-loss");
}

/**
 * Plans calls at twice the limit's rate. A restart then finds the limit used up, and more calls follow in the same
 * window. Between two bursts, a limiter could forget its count unnoticed.
 */
function steady(limit: number, windowUs: number): Scenario["operations"] {
  return (random, { clients, settings }) => {
    const gapUs = Math.ceil(windowUs / (2 * limit));
    const count = Math.min(Math.ceil(settings.chaosUs / gapUs), Math.max(CALLS, 6 * limit));
    return Array.from({ length: count }, () => {
      return { process: random.below(clients.length), afterUs: random.below(2 * gapUs), isShared: true, ...ADMIT };
    });
  };
}

const callCounts: WeakMap<object, number> = new WeakMap();

function admit(participant: Participant<RateLimitFunctions>): Promise<Answer<boolean>> {
  const call = (callCounts.get(participant) ?? 0) + 1;
  callCounts.set(participant, call);
  const report = (stage: Stages): void => participant.host.observe("admission", () => ({ call, stage }));
  return participant.call(async (functions) => {
    let answer: unknown;
    report("asks");
    try {
      answer = await functions.admit();
    } finally {
      report(typeof answer !== "boolean" ? "unknown" : answer ? "admitted" : "rejected");
    }
    if (typeof answer === "boolean" || answer === "refused") return answer as boolean;
    throw participant.mistake(`admit() must return true or false, and returned a value of type ${typeof answer}.`);
  });
}

/**
 * Returns the condition that each participant is admitted again. Some limiters count rejected calls too, so
 * participants call one at a time, with a quiet period after each rejection.
 */
function admittedAgain(stage: Stage, quietUs: number): Eventually {
  const { control, context, definition } = stage;
  const waiting = new Set(context.clients);
  let dueUs = -1;
  let outcome = "it has not asked yet";
  const ask: Poll<RateLimitFunctions>["ask"] = async (participant) => {
    const { name } = participant.host;
    if (dueUs < 0) dueUs = control.nowUs + quietUs;
    if (name === [...waiting][0] && control.nowUs >= dueUs) {
      dueUs = control.nowUs + quietUs;
      const answer = await admit(participant);
      const isAdmitted = answer.type === "ok" && answer.value;
      if (isAdmitted || (answer.type === "fail" && isRefusal(answer.error))) waiting.delete(name);
      dueUs = control.nowUs + (waiting.has(name) ? quietUs : 0);
      outcome = answer.type === "ok" ? `its call was rejected after ${ms(quietUs)} without any call` : answer.error;
    }
    return { type: "ok", value: null };
  };
  const problemWith: Poll<RateLimitFunctions>["problemWith"] = (answers) => {
    for (const host of waiting) if (!answers.has(host)) waiting.delete(host);
    const [host] = waiting;
    if (host === undefined) return null;
    return { text: `${host} is not admitted again: ${outcome}.`, about: [host], kinds: ["no call is admitted again"] };
  };
  const withinUs = (definition.withinUs ?? WITHIN_US) + waiting.size * quietUs;
  return polled({ ...stage, definition: { ...definition, withinUs } }, { name: "admitted-again", ask, problemWith });
}

class Calls implements Monitor<{ admission: Event }> {
  readonly name = "within-limit";
  readonly listens: Listeners<{ admission: Event } & HostRecords> = {
    admission: ({ call, stage }, { host, incarnation, timeUs }) => {
      const id = `${host} ${incarnation} ${call}`;
      if (stage === "asks") this.#calls.set(id, { host, startUs: timeUs, endUs: Number.POSITIVE_INFINITY, stage });
      else Object.assign(this.#calls.get(id)!, { endUs: timeUs, stage });
    },
    "host.down": (host, { timeUs }) => {
      for (const call of this.#calls.values()) if (call.host === host) call.endUs = Math.min(call.endUs, timeUs);
    },
  };
  violations: Violation[] = [];
  readonly #calls: Map<string, Call> = new Map();
  readonly #control: Control;
  readonly #offsetUs: number;
  readonly #given: Omit<RateRules, "skewUs">;

  constructor(control: Control, given: Omit<RateRules, "skewUs">, offsetUs: number = OFFSET_US) {
    this.#control = control;
    this.#given = given;
    this.#offsetUs = offsetUs;
  }

  /**
   * The limiter's rules with the tolerated clock skew. A limiter may read the clock of any host, in whole milliseconds.
   */
  get #rules(): RateRules {
    const driftUs = Math.ceil((this.#control.nowUs * DRIFT_PPM) / 1_000_000);
    return { ...this.#given, skewUs: this.#offsetUs + driftUs + 2_000 };
  }

  finish(): void {
    const admitted = this.#in("admitted");
    const excess = firstExcess(admitted, this.#effects(), this.#rules);
    if (excess === null) return;
    const { startUs, endUs, count } = excess;
    const { limit, windowUs, guarantee } = this.#rules;
    const hosts = admitted.flatMap((call) => (call.startUs >= startUs && call.endUs <= endUs ? call.host : []));
    const algorithm = guarantee === "any" ? "any usual algorithm" : `a ${guarantee.replace("-", " ")}`;
    const message = `${count} calls were admitted within ${ms(endUs - startUs)}, from ${ms(startUs)}. This run does not fit ${algorithm} with a limit of ${limit} in ${ms(windowUs)}.`;
    this.violations = [{ message, timeUs: endUs, about: [...new Set(hosts)], kinds: ["too many calls were admitted"] }];
  }

  judged(): number {
    return this.#in("admitted", "rejected").length;
  }

  /**
   * Returns a reason if the run tested too little, or else null. A run counts only if a limiter that admits everything
   * would have failed it.
   */
  idle(): string | null {
    if (firstExcess(this.#in("admitted", "rejected"), this.#effects(), this.#rules) !== null) return null;
    return "the calls never exceeded the limit. Configure a lower limit or a longer window, or add participants";
  }

  #in(...stages: Stages[]): Call[] {
    return [...this.#calls.values()].filter(({ stage }) => stages.includes(stage));
  }

  /**
   * Returns the interval in which each call may have reached the limiter. Without a response, that lasts as long as a
   * fault may have delayed the call.
   */
  #effects(): Interval[] {
    const faults = faultTimes(this.#control);
    return [...this.#calls.values()].map(({ startUs, endUs, stage }) => {
      const delays = stage === "admitted" || stage === "rejected" ? [] : faults.filter((each) => each.startUs <= endUs);
      return { startUs, endUs: Math.max(endUs, ...delays.map((each) => each.endUs)) };
    });
  }
}
