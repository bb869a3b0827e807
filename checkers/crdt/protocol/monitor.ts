/**
 * Checks the obligations of each replica against its inputs and outputs. They depend only on what has reached the
 * replica, so they hold during any fault. They prescribe no batching, order or exact time; waste is left to the costs.
 */
import type { Violation } from "../../monitor.ts";
import { Boot, type ProtocolOptions, type Shared } from "./boot.ts";
import { Budget } from "./budget.ts";
import { Copies } from "./copies.ts";
import { nameOf } from "./counts.ts";
import { checkDigests } from "./digests.ts";
import { Intake } from "./intake.ts";
import { Progress } from "./progress.ts";
import { type Input, type Message, type Probe, type Sent, type Step, seenOf } from "./step.ts";
import { Trimming } from "./trimming.ts";

export class ProtocolMonitor {
  readonly violations: Violation[] = [];
  readonly #options: ProtocolOptions;
  readonly #shared: Shared = {
    origins: new WeakMap(),
    updates: new Map(),
    digests: new Map(),
    add: (property, host, message) => {
      // Later violations are mostly consequences of the first.
      if (this.violations.length === 0) this.violations.push({ property, host, message, about: ["updates", "rounds"] });
    },
  };

  constructor(options: ProtocolOptions) {
    this.#options = options;
  }

  /** The network delivers `received` as its copy of `sent`. */
  copied(sent: object, received: object): void {
    const origin = this.#shared.origins.get(sent);
    if (origin !== undefined) this.#shared.origins.set(received, origin);
  }

  /** Begins to check a boot, before its first step. */
  follow(host: string, incarnation: number, probe: Probe): BootMonitor {
    return new BootMonitor(new Boot(host, incarnation, this.#options, this.#shared), probe);
  }
}

export class BootMonitor {
  readonly copies: Copies;
  readonly #boot: Boot;
  readonly #probe: Probe;
  readonly #trimming: Trimming;
  readonly #intake: Intake;
  readonly #budget: Budget;
  readonly #progress: Progress;

  constructor(boot: Boot, probe: Probe) {
    this.#boot = boot;
    this.#probe = probe;
    this.copies = new Copies(boot);
    this.#trimming = new Trimming(boot);
    this.#intake = new Intake(boot);
    this.#budget = new Budget(boot);
    this.#progress = new Progress(boot, this.copies, this.#budget);
  }

  /** A caller's update is about to be applied. `time` is its logical time, for a type that trims. */
  made(key: string, sequence: number, { copies, time }: { readonly copies: number; readonly time: number }): void {
    const { shared, actor } = this.#boot;
    this.copies.made(key, sequence, copies);
    const status = this.#probe.status();
    shared.updates.set(nameOf(key, actor, sequence), { time, past: seenOf(status, key) });
    this.#trimming.checkCaughtUp(status);
  }

  /** The replica counts an own update as durable. */
  stored(key: string, sequence: number): void {
    this.copies.stored(key, sequence);
    this.#progress.stored(key, sequence);
  }

  /** `clockUs` is the time on the replica's monotonic clock. */
  step(step: Step<Message>, clockUs: number): void {
    const { shared } = this.#boot;
    const isTaken = step.kind === "message" && this.#admit(step);
    if (isTaken) {
      this.copies.take(step);
      if (step.message.type === "report") this.#trimming.take(step.from, step.message);
    }
    if (step.kind === "round") this.#trimming.checkBoots(step);
    const sent = step.sent.filter((each) => this.#isForKnownBoot(each));
    for (const each of sent) this.copies.checkSent(each, step.after);
    for (const { message } of sent) shared.origins.set(message, step.before);
    this.#trimming.checkEvidence(step);
    if (step.kind === "message") this.#intake.check(step, isTaken);
    checkDigests(this.#boot, step);
    this.#budget.check(step);
    this.#progress.step(sent, clockUs);
    if (isTaken) this.#progress.check(step);
  }

  /** Returns whether the message is from the newest known boot of a peer, and is meant for this boot. */
  #admit({ from, message }: Input): boolean {
    const boot = this.#boot;
    if (!boot.peers.includes(from) || message.boot < boot.bootOf(from)) return false;
    if (message.boot > boot.bootOf(from)) {
      boot.heard.set(from, message.boot);
      this.copies.forget(from);
      this.#progress.forget(from);
    }
    return message.of === boot.incarnation;
  }

  /** A peer takes no other message, so no other one claims or offers anything. */
  #isForKnownBoot({ to, message }: Sent): boolean {
    const boot = this.#boot;
    return boot.peers.includes(to) && message.boot === boot.incarnation && message.of === boot.bootOf(to);
  }
}
