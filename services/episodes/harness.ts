/**
 * The API through which episodes drive an application from the client host. It sends requests, waits for work to end,
 * reads and restores the data, and kills programs.
 */
import { fineWallUs } from "../../sim/clock.ts";
import type { State } from "../../checkers/states/state.ts";
import type { Span } from "../../checkers/states/times.ts";
import { type CatalogEntry, resolverOf } from "../../servers/kit/statement.ts";
import { type Snapshot, type Store, StoreError } from "../../servers/store.ts";
import type { Host } from "../../sim/host.ts";
import { routeOfStep, type Step } from "../flows/flow.ts";
import type { HttpRequest, HttpResponse } from "../flows/http.ts";
import type { Session } from "../flows/session.ts";
import type { Gap } from "../gaps.ts";
import { Counters } from "./counters.ts";
import type { Deployment } from "./deployment.ts";
import { type Pace, until } from "./pace.ts";
import type { Message, Tap } from "./tap.ts";

/** The application's data at one moment, with one snapshot for each store. */
export type Snapshots = readonly Snapshot[];

/**
 * A request, with its `response` once that has arrived. `request` is null if it was not sent, because a value from an
 * earlier response was missing.
 */
export type Sent = {
  readonly route: string;
  readonly request: HttpRequest | null;
  response: HttpResponse | undefined;
  abort(): void;
};

export type HarnessParts = {
  readonly host: Host;
  readonly deployment: Deployment;
  readonly tap: Tap;
  /** How long the application may keep working after it has sent a response. */
  readonly settleUs: number;
  readonly onGap: (gap: Gap) => void;
  readonly onLeftOut: (what: string) => void;
  /** The scenario's `compare` option: data that must be compared strictly. */
  readonly compare: readonly string[];
};

/**
 * Limits for reading the data while a transaction is open. After `triesMax` attempts the programs are killed, up to
 * `killsMax` times.
 */
const READS = { apartUs: 100_000, triesMax: 10, killsMax: 10 };

export class Harness {
  readonly tap: Tap;
  readonly onGap: HarnessParts["onGap"];
  readonly settleUs: number;
  /** How long to wait after a restart, so that stalled jobs are retried and locks expire. */
  readonly recoveryUs: number;
  /** How many times a program has ended. A change means that state in memory was lost. */
  boots = 0;
  requests = 0;
  /** Total time spent waiting for recovery after kills. It does not count against time budgets. */
  recoveringUs = 0;
  /** True if a 429 response persisted after a restart, so that the rate limiter does not count in memory. */
  hasStoredLimit = false;
  /** One description for each time that a program exited by itself. */
  readonly crashes: string[] = [];
  readonly deployment: Deployment;
  readonly jobSteps: Deployment["jobSteps"];
  readonly pace: Pace;
  /**
   * Called before further work. Returns true if the episode's time budget is spent, and then reports that gap itself.
   */
  isOverdue: () => boolean = () => false;
  readonly counters: Counters = new Counters();
  readonly #parts: HarnessParts;
  /** True if a program has failed to start since the last kill. */
  #staysDown = false;
  #stores: readonly Store[] = [];
  #catalog: readonly CatalogEntry[] = [];
  #last: { readonly snapshots: Snapshots; readonly version: number } | null = null;

  constructor(parts: HarnessParts) {
    const { deployment, tap } = parts;
    this.#parts = parts;
    this.tap = tap;
    this.deployment = deployment;
    this.jobSteps = deployment.jobSteps;
    this.pace = deployment.pace;
    this.onGap = parts.onGap;
    this.settleUs = parts.settleUs;
    this.recoveryUs = this.pace.limits.recoveryUs;
    const onCrash = (name: string, reason: string): void => {
      this.crashes.push(`${name} ended: ${reason}`);
      tap.log.push(this.crashes.at(-1)!);
    };
    deployment.watch(onCrash, (name) => {
      this.boots++;
      tap.forget(name);
    });
  }

  get nowUs(): number {
    return this.pace.nowUs;
  }

  get nowMs(): number {
    return fineWallUs(this.#parts.host.clock) / 1000;
  }

  /**
   * Returns the wall-clock span of an execution that ends now. `madeUs` is the value of `nowUs` when its starting state
   * was created.
   */
  spanOf({ madeUs }: { readonly madeUs: number }, startMs: number): Span {
    return {
      sinceMs: (fineWallUs(this.#parts.host.clock) - this.nowUs + madeUs) / 1000,
      startMs,
      endMs: this.nowMs + (this.jobSteps?.aheadMs ?? 0),
    };
  }

  get programs(): readonly string[] {
    return this.deployment.programs;
  }

  /** Waits for the application's first start, and opens its stores. Throws StoreError if it does not start. */
  async open(): Promise<void> {
    const { host, deployment, tap, onLeftOut, compare } = this.#parts;
    const onGap = (subject: string, reason: string): void => this.onGap({ subject, kind: "data", reason });
    if (!(await this.untilUp())) throw new StoreError(this.crashes[0] ?? deployment.pending);
    const context = { host, onGap, onLeftOut, compare, hasOpenTransaction: () => tap.transactions.length > 0 };
    this.#stores = deployment.stores(context);
    await this.observe();
  }

  /** Waits for background work that may continue after a response. */
  observe(isAfterRead = false): Promise<void> {
    return this.pace.observe(isAfterRead);
  }

  sleep(durationUs: number): Promise<void> {
    return this.pace.sleep(durationUs);
  }

  /** Waits until `isTrue` returns true. Returns false if that does not happen within `withinUs`. */
  until(isTrue: () => boolean, withinUs: number): Promise<boolean> {
    return until(this.pace, isTrue, withinUs);
  }

  /** Waits until the programs stop sending messages, or `isDone` returns true. */
  untilQuiet(isDone: () => boolean = () => false): Promise<void> {
    return this.pace.untilQuiet(isDone);
  }

  /**
   * Waits until request B has its response, or is blocked by the suspended request A. Returns false after a timeout.
   */
  untilBlocked(b: Sent, usual: readonly Message[]): Promise<boolean> {
    return this.pace.untilBlocked(() => b.response !== undefined, usual);
  }

  /** Waits for the open transactions to end, which some drivers do by a timeout. Returns false if one stays open. */
  untilClosed(): Promise<boolean> {
    const open = this.tap.transactions;
    return this.until(() => !this.tap.transactions.some((each) => open.includes(each)), this.pace.limits.openUs);
  }

  /** Waits until all programs are up. Returns false if one does not start. */
  async untilUp(): Promise<boolean> {
    const isUp = (): boolean => this.deployment.isUp;
    if (this.pace.rules.avoidsBoots && this.#staysDown) return false;
    if (isUp()) return true;
    this.#staysDown = !(await this.until(isUp, this.pace.limits.restartUs));
    if (this.#staysDown) return false;
    await this.untilQuiet();
    return true;
  }

  /**
   * Sends a step's request, without waiting for the response. `replica` counts from 0, modulo the number of replicas.
   */
  send(
    step: Step,
    session: Session,
    { replica = 0, bodyNumber }: { readonly replica?: number; readonly bodyNumber?: number } = {},
  ): Sent {
    const request = session.requestOf(step, bodyNumber);
    if ("missing" in request) {
      const response = { status: null, error: `${request.missing} has no value: ${request.why}`, isSent: false };
      return { route: routeOfStep(step), request: null, response, abort: () => {} };
    }
    const { response, abort } = this.deployment.send(step, request, replica);
    const sent: Sent = { route: routeOfStep(step), request, response: undefined, abort };
    this.tap.activity++;
    this.requests++;
    void response.then((result) => {
      sent.response = result;
    });
    return sent;
  }

  async responseOf(sent: Sent): Promise<HttpResponse> {
    await this.until(() => sent.response !== undefined, Number.POSITIVE_INFINITY);
    return sent.response!;
  }

  /** Reads all stores once. Returns null if an open transaction prevents reading one of them. */
  async peek(): Promise<Snapshots | null> {
    const { version } = this.tap;
    const snapshots: Snapshot[] = [];
    for (const store of this.#stores) {
      const snapshot = await store.read();
      if (snapshot === null) return null;
      snapshots.push(snapshot);
    }
    this.#last = { snapshots, version };
    return snapshots;
  }

  /**
   * Reads all stores. If a transaction stays open, it kills the programs and retries. Throws StoreError if that never
   * helps.
   */
  async read(): Promise<Snapshots> {
    for (let kills = 0; kills < READS.killsMax; kills++) {
      for (let tries = 0; tries < READS.triesMax; tries++) {
        const snapshots = await this.peek();
        if (snapshots !== null) return snapshots;
        await this.sleep(READS.apartUs);
      }
      await this.kill(this.programs);
    }
    throw new StoreError("The data cannot be read: the application keeps a transaction open, also after a restart.");
  }

  /** Reads the data that flows start from. */
  async readInitial(): Promise<Snapshots> {
    const initial = await this.read();
    if (this.pace.rules.rewindsCounters) await this.counters.remember(this.#stores);
    return initial;
  }

  /**
   * Reads the databases' schema catalogues, with which the tap resolves statements. Entries from earlier reads are
   * kept. Call it after `read`.
   */
  async readCatalogs(): Promise<void> {
    for (const store of this.#stores) this.#catalog = this.#catalog.concat((await store.catalog?.()) ?? []);
    this.tap.resolve = resolverOf(this.#catalog);
  }

  /** Returns descriptions of the locks that are held in the stores. Call it after `read`. */
  async locks(): Promise<string[]> {
    const locks: string[] = [];
    for (const store of this.#stores) locks.push(...((await store.locks?.()) ?? []));
    return locks;
  }

  async repeat(server: string, request: string): Promise<void> {
    for (const store of this.#stores) await store.repeat?.(server, request);
  }

  async needsBoot(wanted: Snapshots): Promise<boolean> {
    if (this.deployment.hasInvariants === true) return true;
    const now = await this.#current();
    return this.#stores.some((store, i) => store.needsBoot?.(wanted[i]!, now[i]!) === true);
  }

  /**
   * Restores the data to `wanted`. With `boots`, it also restarts the programs on that data, and throws StoreError if
   * they do not start. `purpose` also resets the id counters, for a replay of the flow.
   */
  async restore(wanted: Snapshots, boots: boolean, purpose?: "to replay"): Promise<void> {
    this.jobSteps?.setClock(undefined);
    const write = async (): Promise<void> => {
      const now = await this.#current();
      for (const [i, store] of this.#stores.entries()) await store.restore(wanted[i]!, now[i]!);
      if (purpose) await this.counters.moveTo("initial");
      this.#last = { snapshots: wanted, version: this.tap.version };
    };
    if (!boots) return write();
    await this.kill(this.programs, write, true);
    if (!(await this.untilUp())) throw new StoreError(this.crashes.at(-1) ?? "The application did not start again.");
  }

  /** Kills hosts, and boots them again after `meanwhile`. */
  async kill(names: readonly string[], meanwhile?: () => Promise<void>, isFresh = false): Promise<void> {
    await this.deployment.kill(names);
    this.#staysDown = false;
    this.#last = null;
    await meanwhile?.();
    await this.deployment.boot(names, isFresh);
    this.#last = null;
  }

  async #current(): Promise<Snapshots> {
    return this.#last?.version === this.tap.version ? this.#last.snapshots : this.read();
  }
}

export function stateOf(snapshots: Snapshots): State {
  return snapshots.flatMap(({ state }) => state);
}
