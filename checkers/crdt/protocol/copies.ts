/** The acknowledgements that have arrived at a replica, and what it may conclude from them. */
import type { Boot } from "./boot.ts";

type Waiting = { readonly key: string; readonly sequence: number; readonly copies: number; stages: number };

const STAGES = ["made", "durable"];
const isStored = ({ stages }: Waiting): boolean => stages === STAGES.length;

export class Copies {
  readonly #boot: Boot;
  /** By peer and key: how many own updates the peer's newest boot has acknowledged. */
  readonly #acks: Map<string, Map<string, number>> = new Map();
  readonly #waiting: Map<string, Waiting> = new Map();
  /** The observations of copies in this step: those that acknowledgements call for, and those that were made. */
  #due: string[] = [];
  #told: string[] = [];

  constructor(boot: Boot) {
    this.#boot = boot;
  }

  ackedBy(peer: string, key = ""): number {
    return this.#acks.get(peer)?.get(key) ?? 0;
  }

  /** The keys of the durable updates that wait for copies. */
  get waitingKeys(): string[] {
    return [...this.#waiting.values()].filter(isStored).map(({ key }) => key);
  }

  /** An acknowledgement has arrived. Returns whether it is news. */
  take(peer: string, key: string, count: number): boolean {
    const before = this.ackedBy(peer, key);
    if (count <= before) return false;
    this.#acks.set(peer, (this.#acks.get(peer) ?? new Map<string, number>()).set(key, count));
    for (let sequence = before + 1; sequence <= count; sequence++)
      this.#due.push(`${this.#countOf(key, sequence)} of ${this.#nameOf(key, sequence)}`);
    return true;
  }

  forget(peer: string): void {
    this.#acks.delete(peer);
  }

  made(key: string, sequence: number, copies: number): void {
    this.#waiting.set(this.#nameOf(key, sequence), { key, sequence, copies, stages: 0 });
  }

  /** An update is observed as "made", then as "durable". Its "copies" may come at any time. */
  reached(key: string, sequence: number, stage: string, copies: number): void {
    const name = this.#nameOf(key, sequence);
    const waiting = this.#waiting.get(name);
    if (stage === "copies") this.#told.push(`${copies} of ${name}`);
    else if (waiting !== undefined && STAGES[waiting.stages] === stage) waiting.stages += 1;
    else this.#boot.violate("crdt-status", `observed the stage "${stage}" of ${name} out of turn`);
  }

  /** The replica tells its caller that the update is safe. */
  resolved(key: string, sequence: number): void {
    const name = this.#nameOf(key, sequence);
    const waiting = this.#waiting.get(name);
    this.#waiting.delete(name);
    if (waiting === undefined || this.#isSafe(waiting)) return;
    const lacks = isStored(waiting)
      ? `${this.#countOf(key, sequence)} of ${waiting.copies} peers had acknowledged it in their newest boots`
      : "it was not durable";
    this.#boot.breach("crdt-releases", `acknowledged ${name} when ${lacks}`);
  }

  beginRound(): void {
    for (const [name, waiting] of this.#waiting) {
      if (this.#isSafe(waiting))
        this.#boot.violate("crdt-progress", `has not acknowledged ${name}, which has its ${waiting.copies} copies`);
    }
  }

  endStep(): void {
    if (this.#due.length + this.#told.length === 0) return;
    const [told, due] = [this.#told.join(", "), this.#due.join(", ")];
    if (told !== due)
      this.#boot.violate("crdt-status", `reported the copies [${told}], but the acknowledgements give [${due}]`);
    this.#due = [];
    this.#told = [];
  }

  #isSafe(waiting: Waiting): boolean {
    return isStored(waiting) && this.#countOf(waiting.key, waiting.sequence) >= waiting.copies;
  }

  #countOf(key: string, sequence: number): number {
    return this.#boot.peers.filter((peer) => this.ackedBy(peer, key) >= sequence).length;
  }

  #nameOf(key: string, sequence: number): string {
    return `${key === "" ? "" : `${key}|`}${this.#boot.actor}/${sequence}`;
  }
}
