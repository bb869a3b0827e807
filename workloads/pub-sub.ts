/** The `pubSub` workload: each participant publishes to one or two topics, and subscribes to them. */
import { z } from "zod";
import type { HostRecords, Listeners, Moment, Monitor, Violation } from "../checkers/monitor.ts";
import { watchMonitors } from "../run/monitors.ts";
import { running } from "../run/minority.ts";
import type { Client, Outcome, Scenario } from "../run/scenario.ts";
import { assemble, stepsOf } from "./assemble.ts";
import { type Definition, WITHIN_US } from "./definition.ts";
import { spread } from "./load.ts";
import { argumentOf, keyOf, NAME_FIELDS, type Name, type Names, nameOf, namesIn, naming, withNames } from "./names.ts";
import { type Participant, toJson } from "./participant.ts";
import { type Poll, type Problem, polled } from "./polling.ts";

export type PubSubFunctions = {
  /**
   * Publishes a new message, such as "m7". It counts as acknowledged when the function returns. `name` is passed only
   * if the workload has `names`.
   */
  readonly publish: (message: string, name?: string) => unknown;
  /**
   * Subscribes to a topic, and calls `hear` for each message received. Called once for each boot and topic. It need not
   * return.
   */
  readonly subscribe: (hear: (message: string | Uint8Array) => void, name?: string) => unknown;
};

const GUARANTEES = ["best-effort", "at-most-once", "at-least-once", "exactly-once", "offline-queue"] as const;

export type PubSubDefinition = Definition<PubSubFunctions> &
  Names & {
    /**
     * The delivery guarantee to check.
     * - "best-effort" (default): Messages may be lost or repeated.
     * - "at-most-once": No subscriber receives a message twice, unless it has restarted in between.
     * - "at-least-once": Once a subscriber has received a message since its last start, it receives every acknowledged
     *   message that is published later, within `withinUs` after healing.
     * - "exactly-once": Both of the above.
     * - "offline-queue": Like "at-least-once", but also for a message whose `publish` threw or never returned, unless
     *   its process has crashed since. For clients that queue messages while they are offline.
     */
    readonly guarantee?: (typeof GUARANTEES)[number];
    /**
     * If true, when a participant publishes a message after its previous one was acknowledged, no subscriber may first
     * receive them in the opposite order. Default: false.
     */
    readonly isOrdered?: boolean;
  };

type Event = {
  readonly message: string;
  readonly topic?: Name;
  readonly stage: "offered" | "refused" | "published" | "heard";
};

/**
 * A published message. `offered` and `acknowledged` are positions in the sequence of all events, because several events
 * can have the same time.
 */
type Message = {
  readonly name: string;
  readonly topic: Name;
  readonly by: Moment;
  readonly offered: number;
  acknowledged?: number;
  /** True if the publisher must deliver this message even without an acknowledgement, as long as its process lives. */
  isQueued: boolean;
};

/** One boot of a subscriber, on one topic. */
type Subscriber = {
  readonly host: string;
  readonly topic: Name;
  /** The event position at which the subscriber first received a message, and so was certainly subscribed. */
  readonly since: number;
  readonly heard: Set<Message>;
  /** For each boot of a publisher, the most recently published of its messages that this subscriber has received. */
  readonly latest: Map<string, Message>;
};

/** The prefix of the messages that are published after healing. */
const PROBE = "last";

/**
 * With "offline-queue", how long a participant waits for `publish` before its next call. A program that relies on its
 * client's queue would not wait longer.
 */
const QUEUED_US = 400_000;

const WORDS = { offered: "publishes", refused: "is refused", published: null, heard: "hears" };

/**
 * Builds a scenario that tests publish/subscribe. Subscribers must receive only published messages, as often as the
 * guarantee says, and each must receive messages again after healing.
 *
 * @throws {UsageError} If a field is unknown or invalid.
 * @example
 * ```ts
 * import { productionOptions, startMembership } from "seedbed/membership";
 * import { pubSub } from "seedbed/workloads";
 *
 * export const news = pubSub({
 *   participant: async (host, { peers }) => {
 *     const { multicast } = await startMembership(host, productionOptions(peers));
 *     return {
 *       publish: (message) => multicast.send("news", new TextEncoder().encode(message)),
 *       subscribe: (hear) => multicast.subscribe("news", ({ payload }) => hear(payload)),
 *     };
 *   },
 *   guarantee: "best-effort",
 * });
 * ```
 */
export function pubSub(definition: PubSubDefinition): Scenario {
  const { guarantee = "best-effort", isOrdered = false, withinUs = WITHIN_US } = definition ?? {};
  const mayLose = guarantee === "best-effort" || guarantee === "at-most-once";
  const isQueuing = guarantee === "offline-queue";
  const usualCalls = isQueuing ? 60 : 20;
  return assemble(definition, {
    workload: "pubSub",
    fields: { ...NAME_FIELDS, guarantee: z.enum(GUARANTEES).optional(), isOrdered: z.boolean().optional() },
    operationNames: ["publish"],
    writes: ["publish"],
    signatures: { publish: "message", subscribe: "hear" },
    lastWrites: { publish: () => ({ f: "publish", value: PROBE }) },
    waiting: ["subscribe"],
    runsWithoutCalls: true,
    killsParticipants: mayLose,
    needsNoStorage: mayLose,
    needsLiveParticipants: !mayLose,
    usualCalls,
    loadMax: isQueuing ? 4 : 12,
    invoker: (participant, context) => invoker(participant, namesIn(definition, context), isQueuing),
    scenario: withNames("topic", definition, {
      title: `each subscriber hears again after healing, and delivery is ${guarantee}${isOrdered ? " and ordered" : ""}`,
      operations: spread(usualCalls, (_, id) => ({ f: "publish", value: `m${id}` })),
      livenessOperations: (process, context) =>
        namesIn(definition, context).flatMap((name) =>
          stepsOf(process, { f: "publish", ...keyOf(name), value: PROBE }),
        ),
      watch: (control, context, options) => {
        const topics = new Topics(guarantee, isOrdered);
        const { monitors } = watchMonitors(control, context.clients, options, [topics]);
        const names = namesIn(definition, context);
        const rounds = new Map<object, number>();
        // A subscriber that is still reconnecting may miss a message, so each polling round publishes new messages.
        const ask: Poll<PubSubFunctions>["ask"] = (participant) => {
          const round = rounds.get(participant) ?? 0;
          rounds.set(participant, round + 1);
          return publish(participant, PROBE, names[round % names.length]).then(() => ({ type: "ok", value: null }));
        };
        const problemWith = (): Problem | null =>
          names.flatMap((name) => topics.deliveryProblem(running(control, context.clients), name) ?? [])[0] ?? null;
        const poll = { name: "subscribers-hear", ask, problemWith };
        const allArrive = {
          name: "messages-arrive",
          withinUs,
          pending: () => topics.loss()?.text ?? null,
          mismatch: () => topics.loss() ?? {},
        };
        const counts = () => ({
          excusedRepeats: topics.repeats,
          excusedLosses: mayLose ? [...topics.losses()].length : 0,
        });
        // The messages that are published after healing must arrive too, including the last ones.
        const silently = mayLose ? [] : [allArrive];
        return {
          monitors,
          counts,
          silently,
          eventually: [polled({ control, context, definition }, poll), ...silently],
        };
      },
      sentences: () => ({
        message: ({ message, stage, topic }: Event, host) =>
          WORDS[stage] && { text: `${WORDS[stage]} "${message}"${naming("on", topic)}`, about: [`"${message}"`, host] },
      }),
    }),
  });
}

function invoker(
  participant: Participant<PubSubFunctions>,
  names: readonly Name[],
  isQueuing: boolean,
): Client["invoke"] {
  const hear = (topic: Name, given: unknown): void => {
    const json = toJson(given);
    report(participant, typeof json === "string" ? json : JSON.stringify(json).slice(0, 80), "heard", topic);
  };
  for (const topic of names)
    void participant.ready.then((functions) =>
      participant.orRestart("subscribe", () => functions.subscribe(hear.bind(null, topic), ...argumentOf(topic))),
    );
  const goOn = (): Promise<Outcome> =>
    participant.host.timers
      .sleep(QUEUED_US)
      .then(() => ({ type: "info", error: `no result within ${QUEUED_US / 1000} ms` }));
  return ({ key, value }) => {
    const outcome = publish(participant, `${value}`, nameOf(names, key));
    return isQueuing && value !== PROBE ? Promise.race([outcome, goOn()]) : outcome;
  };
}

function publish(participant: Participant<PubSubFunctions>, value: string, topic: Name): Promise<Outcome> {
  const { name, boot } = participant.host;
  const message = participant.unique(value === PROBE ? `${PROBE}-${name}.${boot.incarnation}` : value);
  return participant.write(async (functions) => {
    report(participant, message, "offered", topic);
    const isRefused = (await functions.publish(message, ...argumentOf(topic))) === "refused";
    report(participant, message, isRefused ? "refused" : "published", topic);
    return isRefused ? "refused" : null;
  });
}

function report({ host }: Participant<PubSubFunctions>, message: string, stage: Event["stage"], topic: Name): void {
  host.observe("message", () => ({ message, stage, ...(topic && { topic }) }));
}

class Topics implements Monitor<{ message: Event }> {
  readonly name: string;
  readonly violations: Violation[] = [];
  readonly listens: Listeners<{ message: Event } & HostRecords> = {
    message: (event, moment) => this.#note(event, moment),
    "host.down": (host) => {
      for (const [id, each] of this.#subscribers) if (each.host === host) this.#subscribers.delete(id);
      for (const message of this.#messages.values()) if (message.by.host === host) message.isQueued = false;
    },
  };
  readonly #messages: Map<string, Message> = new Map();
  readonly #subscribers: Map<string, Subscriber> = new Map();
  readonly #mayRepeat: boolean;
  readonly #isOrdered: boolean;
  #position = 0;
  #heard = 0;
  repeats = 0;

  constructor(guarantee: (typeof GUARANTEES)[number], isOrdered: boolean) {
    this.name = guarantee;
    this.#mayRepeat = !["at-most-once", "exactly-once"].includes(guarantee);
    this.#isOrdered = isOrdered;
  }

  judged(): number {
    return this.#heard;
  }

  idle(): string | null {
    return this.#heard === 0 ? "no subscriber heard a message" : null;
  }

  /**
   * Returns a problem unless each subscriber has received a message from every other publisher after healing. Its own
   * messages are not required, since not every system echoes them.
   */
  deliveryProblem(hosts: readonly string[], topic: Name): Problem | null {
    const probes = this.#acknowledged().filter((each) => each.name.startsWith(PROBE) && each.topic === topic);
    if (probes.length === 0)
      return { text: `no publish()${naming("on", topic)} has succeeded.`, kinds: ["no message is published"] };
    const problems = hosts.flatMap((host): Problem[] => {
      const expected = probes.filter(({ by }) => by.host !== host || hosts.length === 1);
      const heard = expected.filter((probe) => this.#subscribers.get(`${host} ${topic}`)?.heard.has(probe));
      const missed = expected.find(({ by }) => !heard.some((each) => each.by.host === by.host));
      if (missed === undefined) return [];
      const [what, kind] =
        heard.length === 0 ? ["nothing", "hears nothing"] : [`nothing from ${missed.by.host}`, "misses one publisher"];
      const text = `${host} hears ${what}${naming("on", topic)} after healing: it did not get "${missed.name}", ${origin(missed)}, or any later message.`;
      return [{ text, about: [host, `"${missed.name}"`], kinds: [`a subscriber ${kind}`] }];
    });
    return problems[0] === undefined ? null : { ...problems[0], kinds: problems.flatMap(({ kinds }) => kinds) };
  }

  loss(): Problem | null {
    return this.losses().next().value ?? null;
  }

  *losses(): Generator<Problem, undefined> {
    const messages = [...this.#messages.values()].filter((each) => each.isQueued || each.acknowledged !== undefined);
    for (const { host, topic, since, heard } of this.#subscribers.values()) {
      const hasEcho = [...heard].some(({ by }) => by.host === host);
      for (const lost of messages) {
        if (lost.topic !== topic || lost.offered <= since || heard.has(lost) || (lost.by.host === host && !hasEcho))
          continue;
        const text = `${host} was subscribed${naming("to", topic)}, and has not heard "${lost.name}", ${origin(lost)}.`;
        yield { text, about: [`"${lost.name}"`, host], kinds: ["a subscriber missed a message"] };
      }
    }
  }

  #acknowledged(): Message[] {
    return [...this.#messages.values()].filter(({ acknowledged }) => acknowledged !== undefined);
  }

  #note({ message: name, stage, topic }: Event, moment: Moment): void {
    const position = ++this.#position;
    const isQueued = this.name === "offline-queue";
    if (stage === "offered") this.#messages.set(name, { name, topic, by: moment, offered: position, isQueued });
    if (stage === "refused") this.#messages.delete(name);
    if (stage === "published") this.#messages.get(name)!.acknowledged = position;
    if (stage === "heard") this.#hear(name, topic, moment);
  }

  #hear(name: string, topic: Name, { host, timeUs }: Moment): void {
    const violate = (what: string, kind: string, ...others: string[]): void => {
      const about = [name, ...others].map((each) => `"${each}"`);
      this.violations.push({ message: `${host} heard "${name}"${what}.`, timeUs, about, kinds: [kind] });
    };
    this.#heard++;
    const message = this.#messages.get(name);
    if (message === undefined) {
      violate(", which was never published", "a message was never published");
      return;
    }
    if (message.topic !== topic)
      violate(` on "${topic}", but it was published on "${message.topic}"`, "a message arrived on the wrong topic");
    const id = `${host} ${topic}`;
    const since = this.#position;
    const subscriber = this.#subscribers.get(id) ?? { host, topic, since, heard: new Set(), latest: new Map() };
    this.#subscribers.set(id, subscriber);
    const publisher = `${message.by.host} ${message.by.incarnation}`;
    const latest: Message = subscriber.latest.get(publisher) ?? message;
    if (subscriber.heard.has(message)) {
      if (this.#mayRepeat) this.repeats++;
      else violate(" twice", "a message was heard twice");
    } else if (this.#isOrdered && (message.acknowledged ?? Number.POSITIVE_INFINITY) < latest.offered)
      violate(
        ` after "${latest.name}", which ${latest.by.host} had published later`,
        "messages were heard out of order",
        latest.name,
      );
    subscriber.heard.add(message);
    if (message.offered >= latest.offered) subscriber.latest.set(publisher, message);
  }
}

function origin({ by, acknowledged }: Message): string {
  return `which ${by.host} ${acknowledged === undefined ? "began to publish" : "published"} at ${Math.round(by.timeUs / 1000)} ms`;
}
