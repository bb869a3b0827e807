/** What all system calls of one boot share: its memory, its descriptors, and the ways to wait and to give up. */
import { DiskError, type Host } from "../../../../sim/host.ts";
import { current } from "../../../guards/kit.ts";
import { hostHas } from "../../host-behaviour.ts";
import { UNDECIDED, type Undecided } from "../../../engine/undecided.ts";
import type { Scheduler } from "../scheduler.ts";
import type { Spinning } from "../spinning.ts";
import { ERRNO, OPEN } from "./abi.ts";
import type { Memory, Span } from "./memory.ts";

/** By name. A call returns its result, a negative errno, or a ticket of `Task.block`. */
export type Calls = { readonly [name: string]: (...args: Arguments) => number };
export type Arguments = [number, number, number, number, number, number];

/** What a descriptor refers to. `read` and `write` return what a call returns, and EAGAIN if they would have to wait. */
export type Resource = {
  /** One of FILE_TYPE. */
  readonly type: number;
  /** Absent if it is always ready, as a file is. */
  readonly readiness?: Readiness;
  read(into: readonly Span[]): number;
  /** The bytes are not used again. */
  write(bytes: Uint8Array): number;
  close(): number;
};

/** Linux's open file description: what the duplicates of a descriptor share. */
export type Description = { readonly resource: Resource; flags: number; references: number };

export const DESCRIPTORS_MAX = 65_536;
/** The results from here down are tickets. */
const FIRST_TICKET = -4096;

/** Whether a resource can be read or written without waiting, and the calls that wait for a change. */
export class Readiness {
  readonly canRead: () => boolean;
  readonly canWrite: () => boolean;
  /** Each returns true when it has finished waiting. */
  #retries: (() => boolean)[] = [];

  constructor(canRead: () => boolean, canWrite: () => boolean) {
    this.canRead = canRead;
    this.canWrite = canWrite;
  }

  watch(retry: () => boolean): void {
    this.#retries.push(retry);
  }

  /** A retry may cause another change, so those that still wait are tried again after each one that finishes. */
  changed(): void {
    const retries = this.#retries;
    if (retries.length === 0) return;
    this.#retries = [];
    const waiting = retries.filter((retry) => !retry());
    this.#retries.unshift(...waiting);
    if (waiting.length < retries.length) this.changed();
  }
}

type TaskParts = Pick<Task, "memory" | "command" | "spinning"> & { readonly scheduler: Scheduler; resume(): void };

export class Task {
  readonly host: Host;
  readonly memory: Memory;
  readonly descriptors: (Description | undefined)[] = [];
  readonly #scheduler: Scheduler;
  readonly #resume: () => void;
  readonly command: string;
  readonly spinning: Spinning | null;
  /** False in repros of 0.4.0, which keep the behaviour that they were recorded with. */
  readonly followsLinux: boolean = hostHas("followsLinux");
  readonly #deny = current()!.deny; // a program starts in an event of its host
  /** Go names the waiter of a ticket in its next call. */
  #latest = { waiter: 0 };
  #completed = 0;

  constructor(host: Host, parts: TaskParts) {
    this.host = host;
    this.memory = parts.memory;
    this.#scheduler = parts.scheduler;
    this.#resume = parts.resume;
    this.command = parts.command;
    this.spinning = parts.spinning;
  }

  /** Suspends the calling goroutine until `finish` is called with the result. Returns the ticket. */
  block(start: (finish: (result: number) => void) => void): number {
    const complete = this.#scheduler.expect();
    const call = { waiter: 0 };
    start((result) =>
      complete(() => {
        this.memory.setInt64(call.waiter, result);
        this.wake(call.waiter);
      }),
    );
    this.#latest = call;
    return FIRST_TICKET;
  }

  setWaiter(address: number): void {
    this.#latest.waiter = address;
  }

  /** Runs Go, which asks `takeCompleted` for the reason. */
  wake(waiter: number): void {
    this.#completed = waiter;
    this.#resume();
  }

  takeCompleted(): number {
    const waiter = this.#completed;
    this.#completed = 0;
    return waiter;
  }

  sleep(delayUs: number, result = 0): number {
    return this.block((finish) => this.host.timers.after(delayUs, () => finish(result)));
  }

  /** A sleep that the program did not ask for, so a loop around it still never waits. */
  delay(delayUs: number, result = 0): number {
    const goOn = this.spinning?.suspend();
    return this.block((finish) =>
      this.host.timers.after(delayUs, () => {
        goOn?.();
        finish(result);
      }),
    );
  }

  /** Repeats the attempt after each change, until its result is not EAGAIN. */
  until(readiness: Readiness, attempt: () => number): number {
    const first = attempt();
    if (first !== ERRNO.EAGAIN) return first;
    return this.block((finish) =>
      readiness.watch(() => {
        const result = attempt();
        if (result !== ERRNO.EAGAIN) finish(result);
        return result !== ERRNO.EAGAIN;
      }),
    );
  }

  /** Like `until`, but only one attempt if the descriptor is non-blocking. */
  attempt({ resource: { readiness }, flags }: Description, attempt: () => number): number {
    return readiness === undefined || (flags & OPEN.nonBlocking) !== 0 ? attempt() : this.until(readiness, attempt);
  }

  /** Throws DiskError EBADF. */
  get(descriptor: number): Description {
    const found = this.descriptors[descriptor];
    if (found === undefined) throw new DiskError("EBADF", `there is no descriptor ${descriptor}`);
    return found;
  }

  /** Returns a new descriptor. */
  open(resource: Resource, flags: number): number {
    const descriptor = this.duplicate({ resource, flags, references: 0 }, 0);
    if (descriptor < 0) resource.close();
    return descriptor;
  }

  duplicate(description: Description, lowest: number): number {
    let descriptor = lowest;
    while (this.descriptors[descriptor] !== undefined) descriptor++;
    if (descriptor >= DESCRIPTORS_MAX) return ERRNO.EMFILE;
    this.descriptors[descriptor] = description;
    description.references++;
    return descriptor;
  }

  close(descriptor: number): number {
    const description = this.get(descriptor);
    this.descriptors[descriptor] = undefined;
    return --description.references === 0 ? description.resource.close() : 0;
  }

  /** Ends the run as unknown. `what` continues "The program …". The ticket that it returns never completes. */
  refuse(what: string, remedy = "Turn off the feature that needs it, with an option or a build tag."): number {
    const cause = `${this.command} on ${this.host.name} ${what}`;
    this.host.observe(UNDECIDED, (): Undecided => ({ property: "unsupported", cause, remedy }));
    return this.block(() => {});
  }

  /** For a feature that a real machine may also lack: the call fails, and a run that does not hold gets a note. */
  decline(what: string, errno: number): number {
    this.#deny?.("refused", `${this.command} got an error from ${what}, which is not simulated.`);
    return errno;
  }

  noteUnresolved(name: string): void {
    this.#deny?.("unresolved", name);
  }
}
