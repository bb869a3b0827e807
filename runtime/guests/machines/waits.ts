/**
 * Recognizes a process that spins while it waits for another process of its machine. No other process can run inside a
 * callback, so in a simulation such a wait never succeeds, and its outcome says nothing about the program.
 */
import type { Operation } from "../../../sim/disk/service-queue.ts";
import type { Incarnation } from "../../../sim/kernel.ts";
import type { SharedMachine } from "./machine.ts";
import type { MachineProcess } from "./process.ts";
import { isChange, type Step } from "./steps.ts";

/**
 * A callback counts as busy-waiting once it has polled the same file or process `POLLS_MIN` times over `POLL_US_MIN`,
 * and has changed no file meanwhile.
 */
const POLLS_MIN = 5;
const POLL_US_MIN = 50_000;
/**
 * A callback that has exceeded the step limit counts as busy-waiting if it has polled the same file or process this
 * many times in all.
 */
const ENDLESS_POLLS_MIN = 100;

/** Counts how often one callback has repeated one call on a path, or has probed one process. */
type Poll = {
  readonly description: string;
  /**
   * The kind of poll. "claim" is a failed attempt to create a file that exists, such as a lock. "own" checks a file
   * that was last changed by this process or by a dead one. "look" is any other check.
   */
  readonly kind: "look" | "claim" | "own";
  count: number;
  /** The number of polls since the callback last changed a file. The first of these polls was at `sinceUs`. */
  streak: number;
  sinceUs: number;
};

export class Waits {
  /**
   * Describes the first synchronous loop in which a process has waited for another, whether or not that loop has ended.
   * Null if there was none.
   */
  first: string | null = null;
  /**
   * Called if a process has waited for another in a synchronous loop until it exceeded the step limit. The argument
   * describes that loop.
   */
  onEndless: ((wait: string) => void) | null = null;
  /** The latest time at which a process has written, replaced or removed a file of another living process. */
  takeoverUs = 0;
  readonly #machine: SharedMachine;
  /** The process that has last changed each existing path. */
  readonly #changers: Map<string, Incarnation> = new Map();
  /** The files and processes that the running callback has polled, by path and call, or by pid. */
  readonly #polls: Map<string | number, Poll> = new Map();
  #event = 0;

  constructor(machine: SharedMachine) {
    this.#machine = machine;
  }

  changerOf(path: string): Incarnation | undefined {
    return this.#changers.get(path);
  }

  /** Notes a file call. `isLast` is true if no waiting call of another process can still change its result. */
  noteCall({ incarnation, kind, path }: Operation, steps: readonly Step[], isLast: boolean): void {
    const changes = steps.filter(isChange);
    for (const { verb, args } of changes) {
      const [of, to] = args as [string | { readonly path: string }, string];
      // Changing timestamps by path does not count as taking over another process's file, because creating any file
      // changes those of its directory.
      if (verb !== "link" && (verb !== "touch" || typeof of !== "string"))
        this.#noteTakeover(incarnation, typeof of === "string" ? of : of.path);
      if (verb === "rename") this.#noteTakeover(incarnation, to);
      if (verb === "unlink" || verb === "rmdir" || verb === "rename") this.#changers.delete(of as string);
      if (verb === "rename" || verb === "link") this.#changers.set(to, incarnation);
      else if (verb !== "unlink" && verb !== "rmdir")
        this.#changers.set(typeof of === "string" ? of : of.path, incarnation);
    }
    // A callback that changes files is making progress, so restart its count of polls. The exception is a failing
    // attempt to create a lock: a lock that uses `link` writes a temporary file before each attempt.
    if (changes.length > 0) for (const poll of this.#polls.values()) if (poll.kind !== "claim") poll.streak = 0;
    const isLook = steps.some(({ code, seen }) => code !== null || seen.size > 0) || kind.name === "size";
    if (changes.length > 0 || !isLook || !isLast || this.#machine.processes.size < 2) return;
    const failed = steps.findLast(({ code }) => code === "EEXIST");
    const subject = failed?.verb === "link" ? (failed.args[1] as string) : path;
    const changer = this.#changers.get(subject);
    // A lock that a dead process has left behind is never released, on Linux as here.
    if (failed !== undefined && changer?.isAlive === false) return;
    const isOthers = changer === undefined || (changer.isAlive && changer !== incarnation) || kind.name === "list";
    const isClaim = failed !== undefined && failed.verb !== "mkdir";
    const holder = changer === undefined ? "" : `, which ${changer.hostName} has last changed`;
    // Only repeats of one call are polls. Reading a file once takes several calls, which preemption can spread out.
    const key = [subject, ...steps.map(callOf)].join("\0");
    this.#count(incarnation, key, `${subject}${holder}`, !isOthers ? "own" : isClaim ? "claim" : "look");
  }

  /** Notes a `process.kill(pid, 0)` that has found its target alive. */
  noteProbe({ incarnation }: MachineProcess, target: MachineProcess): void {
    this.#count(incarnation, target.pid, `the process ${target.pid} (${target.host.name})`, "look");
  }

  /**
   * Called when the running callback has exceeded a limit of steps or time. Returns true, and calls `onEndless`, if
   * another process might end the loop in a real run. That is so if the callback was busy-waiting for another process,
   * or runs in a child that its parent can terminate. `place` is the function with the loop.
   */
  explainsLoop({ host, parent }: MachineProcess, place: string): boolean {
    this.#forgetEarlierEvents();
    const [most] = [...this.#polls.values()].sort((x, y) => y.count - x.count);
    if (most !== undefined && most.count >= ENDLESS_POLLS_MIN) this.onEndless?.(most.description);
    else if (parent !== null) this.onEndless?.(`${host.name} loops in ${place} until its parent ends it, or forever`);
    else return false;
    return true;
  }

  #noteTakeover(taker: Incarnation, path: string): void {
    const changer = this.#changers.get(path);
    if (changer?.isAlive && changer !== taker) this.takeoverUs = Math.max(this.takeoverUs, taker.busyUntilUs ?? 0);
  }

  #count(owner: Incarnation, key: string | number, subject: string, kind: Poll["kind"]): void {
    this.#forgetEarlierEvents();
    const nowUs = Math.max(this.#machine.control.nowUs, owner.busyUntilUs ?? 0);
    const description = `${owner.hostName} waits in a synchronous loop for ${subject}`;
    const poll = this.#polls.get(key) ?? { description, kind, count: 0, streak: 0, sinceUs: nowUs };
    this.#polls.set(key, poll);
    poll.count++;
    if (poll.streak++ === 0) poll.sinceUs = nowUs;
    if (kind !== "own" && poll.streak >= POLLS_MIN && nowUs - poll.sinceUs >= POLL_US_MIN) this.first ??= description;
  }

  #forgetEarlierEvents(): void {
    const { eventCount } = this.#machine.control.world;
    if (this.#event !== eventCount) this.#polls.clear();
    this.#event = eventCount;
  }
}

/** Returns a text that is the same for each repeat of an operation. Reads at different offsets are no repeats. */
function callOf({ verb, args, code }: Step): string {
  return `${verb} ${code} ${verb === "read" ? args[1] : ""}`;
}
