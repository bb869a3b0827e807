/**
 * Checks each step of a replica against its inputs. Every rule is local and counts the replica's own rounds, so all of
 * them hold during any fault. Together they bound how long an update takes between two replicas that hear each other.
 * Most are design rules; the obligations call `breach`.
 */
import { addViolation } from "../../design-rule.ts";
import type { Violation } from "../../monitor.ts";
import { Boot, type ModeRules, type Owed, type ProtocolOptions, type Shared, Turn } from "./boot.ts";
import { Copies } from "./copies.ts";
import { covers, NONE } from "./counts.ts";
import { DeltaRules } from "./deltas.ts";
import { KeyedRules } from "./keyed.ts";
import { type Observation, Observations } from "./observations.ts";
import { OperationRules } from "./operations.ts";
import type { Header, Input, Probe, Sent, Step } from "./step.ts";

/** `operation`: the description of the update, which belongs to the stage "made". */
export type Stage = {
  readonly key: string;
  readonly sequence: number;
  readonly stage: string;
  readonly copies: number;
  readonly operation: unknown;
};

const RULES = { deltas: DeltaRules, operations: OperationRules, keyed: KeyedRules };

export class ProtocolMonitor {
  readonly violations: Violation[] = [];
  readonly #options: ProtocolOptions;
  readonly #shared: Shared = {
    origins: new WeakMap(),
    sizes: new Map(),
    times: new Map(),
    // After a violation the monitor and the replica disagree, so further ones would say nothing.
    add: (property, host, message, designRule) =>
      addViolation(this.violations, { property, host, message, about: ["updates", "rounds"], designRule }, 1),
  };

  constructor(options: ProtocolOptions) {
    this.#options = options;
  }

  /** The network delivers `received` as its copy of `sent`. */
  copied(sent: object, received: object): void {
    const origin = this.#shared.origins.get(sent);
    if (origin !== undefined) this.#shared.origins.set(received, origin);
  }

  /** Begins to check a boot, before its first step. `starts`: its observations so far, if they are checked. */
  follow(host: string, incarnation: number, probe: Probe, starts?: readonly Observation[]): BootMonitor {
    return new BootMonitor(new Boot(host, incarnation, probe, this.#options, this.#shared), starts);
  }
}

export class BootMonitor {
  readonly copies: Copies;
  readonly observations: Observations | null;
  readonly #boot: Boot;
  readonly #rules: ModeRules<Header>;
  /** Answers that handlers owe, by the delivery of their message, and those sent by handlers that are about to end. */
  readonly #owed: Map<number, Owed<Header>> = new Map();
  readonly #answers: Sent[] = [];

  constructor(boot: Boot, starts: readonly Observation[] | undefined) {
    this.observations = starts === undefined ? null : new Observations(boot, starts);
    this.#boot = boot;
    this.copies = new Copies(boot);
    this.#rules = new RULES[boot.options.mode](boot, this.copies) as unknown as ModeRules<Header>;
  }

  /** A caller's update is about to be applied. `time`: its logical time, for a type that trims. */
  made(key: string, sequence: number, copies: number, time: number): void {
    const { shared, actor, probe } = this.#boot;
    shared.times.set(`${actor}/${sequence}`, time);
    this.copies.made(key, sequence, copies);
    this.#rules.made(key, sequence, probe.status());
  }

  /** The replica has observed a stage of the update that `made` announced. */
  reached({ key, sequence, stage, copies, operation }: Stage): void {
    this.copies.reached(key, sequence, stage, copies);
    if (stage === "durable") this.#rules.stored(key);
    if ((operation !== null) !== (stage === "made"))
      this.#boot.violate(
        "crdt-status",
        `observed the stage "${stage}" with the operation ${JSON.stringify(operation)}`,
      );
  }

  step(step: Step): void {
    if (step.kind === "handled") {
      this.#checkHeaders(step);
      this.#handled(step);
      return;
    }
    const turn = new Turn(step);
    if (this.#answers.length > 0) turn.unclaimed.push(...this.#answers.splice(0));
    // A round trims after it has sent.
    for (const { message } of step.sent) this.#boot.shared.origins.set(message, step.before);
    this.observations?.compare(step.after);
    if (step.kind === "round") this.#round(turn, step.delayUs);
    else this.#message(turn, step);
    this.#checkHeaders(step);
    this.#checkEffects(turn, step);
    this.#rules.status(step.after);
    this.copies.endStep();
  }

  #round(turn: Turn<Header>, delayUs: number): void {
    const { roundUs, hasSlack } = this.#boot.options;
    const slack = hasSlack ? 2 : 1;
    if (2 * slack * delayUs < roundUs || delayUs > slack * roundUs)
      this.#boot.violate("crdt-traffic", `waited ${delayUs} µs for a round of ${roundUs} µs`);
    this.#boot.beginRound();
    this.copies.beginRound();
    this.#rules.round(turn);
  }

  /** Only a message from a newer boot is a cause to believe that a peer's boot has ended. */
  #message(turn: Turn<Header>, input: Input): void {
    const boot = this.#boot;
    const { from, message } = input;
    const known = boot.heard.get(from) ?? 0;
    if (!boot.peers.includes(from) || message.boot < known) return;
    if (message.boot > known) {
      boot.heard.set(from, message.boot);
      this.copies.forget(from);
      this.#rules.forget(from);
    }
    if (message.of !== boot.incarnation) {
      const answer = turn.claim(this.#rules.answer, from) as Sent<{ readonly isGap?: boolean }> | undefined;
      if (answer === undefined || answer.message.isGap === true)
        boot.violate("crdt-progress", `did not introduce itself to ${from}, which addressed another boot`);
      return;
    }
    this.#rules.message(turn, input);
    if (turn.owed === null) return;
    this.#owed.set(input.delivery, turn.owed);
    const answer = turn.claim(this.#rules.answer, from);
    if (answer !== undefined) this.#answers.push(answer);
  }

  #handled({ from, message, delivery, sent, after }: Step & Input): void {
    this.#answers.push(...sent);
    const owed = this.#owed.get(delivery);
    if (owed === undefined) return;
    this.#owed.delete(delivery);
    const at = this.#answers.findIndex(
      (it) => it.to === from && it.message.type === this.#rules.answer && owed.isAnswer(it.message),
    );
    if (at >= 0 && covers(after.durable ?? NONE, owed.durable ?? NONE)) this.#answers.splice(at, 1);
    else this.#boot.violate("crdt-progress", `did not store and acknowledge the "${message.type}" from ${from}`);
  }

  #checkHeaders({ kind, sent, after }: Step): void {
    const boot = this.#boot;
    for (const one of sent) {
      const { to, message } = one;
      if (!boot.peers.includes(to) || message.boot !== boot.incarnation || message.of !== (boot.heard.get(to) ?? 0))
        boot.violate(
          "crdt-traffic",
          `addressed "${message.type}" to ${to}#${message.of}, but has heard ${boot.actorOf(to)}`,
        );
      else if (!this.#rules.isTruthful(one, after, kind !== "handled")) {
        const what = `told ${to} in "${message.type}" something other than what is durable`;
        if (this.#rules.isTruthful(one, after, false)) boot.violate("crdt-releases", what);
        else boot.breach("crdt-releases", what);
      }
    }
  }

  #checkEffects(turn: Turn<Header>, step: Step): void {
    const boot = this.#boot;
    const { after } = turn;
    const wrong = turn.wrongContents();
    if (wrong !== null) boot.violate("crdt-inputs", `after ${causeOf(step)} ${wrong}`);
    if (after.trimmedAt !== turn.trimmedAt) {
      const property = after.trimmedAt > turn.trimmedAt ? "crdt-releases" : "crdt-progress";
      boot.violate(
        property,
        `after ${causeOf(step)} is trimmed up to time ${after.trimmedAt}, but ${turn.trimmedAt} is stable`,
      );
    }
    for (const { to, message } of turn.unclaimed)
      if (message.type !== this.#rules.answer || !boot.mayGreet(to))
        boot.violate("crdt-traffic", `after ${causeOf(step)} sent ${to} "${message.type}" without a cause`);
  }
}

function causeOf(step: Step): string {
  return step.kind === "round" ? "a round" : `"${step.message.type}" from ${step.from}`;
}
