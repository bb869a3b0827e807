/**
 * Checks the replication protocol of each replica against the replica's inputs and outputs. The rules depend only on
 * messages that have reached the replica, so they hold during any fault. They prescribe no batching, order or exact
 * timing. Redundant traffic is measured as a cost instead.
 */
import type { Violation } from "../../monitor.ts";
import { Boot, type ProtocolOptions, type Shared } from "./boot.ts";
import { Budget } from "./budget.ts";
import { Copies } from "./copies.ts";
import { nameOf } from "./counts.ts";
import { checkDigests } from "./digests.ts";
import { AdmissionCheck } from "./admission.ts";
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
      // Keep only the first violation, because later ones are mostly its consequences.
      if (this.violations.length === 0) this.violations.push({ property, host, message, about: ["updates", "rounds"] });
    },
  };

  constructor(options: ProtocolOptions) {
    this.#options = options;
  }

  /**
   * Called when the network delivers `received` as a copy of `sent`. Carries the sender's recorded status over to the
   * copy.
   */
  copied(sent: object, received: object): void {
    const origin = this.#shared.origins.get(sent);
    if (origin !== undefined) this.#shared.origins.set(received, origin);
  }

  /** Creates the monitor for one boot of a replica. Call it before that boot's first step. */
  follow(host: string, incarnation: number, probe: Probe): BootMonitor {
    return new BootMonitor(new Boot(host, incarnation, this.#options, this.#shared), probe);
  }
}

export class BootMonitor {
  readonly copies: Copies;
  readonly #boot: Boot;
  readonly #probe: Probe;
  readonly #trimming: Trimming;
  readonly #admission: AdmissionCheck;
  readonly #budget: Budget;
  readonly #progress: Progress;

  constructor(boot: Boot, probe: Probe) {
    this.#boot = boot;
    this.#probe = probe;
    this.copies = new Copies(boot);
    this.#trimming = new Trimming(boot);
    this.#admission = new AdmissionCheck(boot);
    this.#budget = new Budget(boot);
    this.#progress = new Progress(boot, this.copies, this.#budget);
  }

  /**
   * Called just before the replica applies a local update. `time` is the update's logical time, for a type that trims
   * its history.
   */
  made(key: string, sequence: number, { copies, time }: { readonly copies: number; readonly time: number }): void {
    const { shared, actor } = this.#boot;
    this.copies.made(key, sequence, copies);
    const status = this.#probe.status();
    shared.updates.set(nameOf(key, actor, sequence), { time, past: seenOf(status, key) });
    this.#trimming.checkCaughtUp(status);
  }

  /** Called when the replica counts one of its own updates as durable. */
  stored(key: string, sequence: number): void {
    this.copies.stored(key, sequence);
    this.#progress.stored(key, sequence);
  }

  /** Runs all protocol checks on one step of the replica. `clockUs` is the time on the replica's monotonic clock. */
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
    if (step.kind === "message") this.#admission.check(step, isTaken);
    checkDigests(this.#boot, step);
    this.#budget.check(step);
    this.#progress.step(sent, clockUs);
    if (isTaken) this.#progress.check(step);
  }

  /**
   * Returns true if the message is from the newest known boot of a peer, and is addressed to this boot. A message from
   * a newer boot also resets what is known about that peer.
   */
  #admit({ from, message }: Input): boolean {
    const boot = this.#boot;
    if (!boot.peers.includes(from) || message.boot < boot.bootOf(from)) return false;
    if (message.boot > boot.bootOf(from)) {
      boot.peerBoots.set(from, message.boot);
      this.copies.forget(from);
      this.#progress.forget(from);
    }
    return message.of === boot.incarnation;
  }

  /**
   * True if an outgoing message is from this boot and addressed to the peer's newest known boot. A peer ignores any
   * other message, so the checks ignore it too.
   */
  #isForKnownBoot({ to, message }: Sent): boolean {
    const boot = this.#boot;
    return boot.peers.includes(to) && message.boot === boot.incarnation && message.of === boot.bootOf(to);
  }
}
