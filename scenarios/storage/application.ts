/**
 * The program that hosts a store under test. It opens the store, reads all of it, and runs the actions that clients
 * send. After an error it keeps running briefly before it exits, to expose a store that should have stopped writing.
 */
import type { Client, Outcome } from "../../run/scenario.ts";
import type { Settings, SettingsSpec } from "../../run/settings.ts";
import { type Codec, DiskError, type Host, type Program } from "../../sim/host.ts";
import { jsonCodec } from "../../systems/kit/json-codec.ts";
import { StorageError } from "../../systems/storage/store.ts";
import { perform, REOPEN } from "./actions.ts";
import { Calls } from "./calls.ts";
import type { Action, Driver, EngineUnderTest } from "./engine.ts";
import { Tamperer } from "./tamper.ts";

type Message =
  | { readonly type: "burst"; readonly id: number; readonly actions: readonly Action[] }
  | { readonly type: "done"; readonly id: number; readonly outcome: Outcome };

/** The state of the simulated operator, who replaces a damaged store. It survives the host's restarts. */
type Operator = { generation: number; failedBoots: number; firstFailureUs: number; readonly tamperer: Tamperer };

const PORT = 7;
const codec: Codec<Message> = jsonCodec();
const LINGER_US = 20_000;
const TIMEOUT_US = 400_000;
/** The operator replaces the store after this many boots have failed with EIO, with no synced write in between. */
const FAILED_BOOTS_MAX = 40;
/**
 * The operator also replaces the store once boots have been failing with EIO for this long, which exceeds a chaos
 * phase. Counting boots alone can be too slow: if only a client's request hits the damage, as in an index page that
 * opening does not read, each boot lasts until that client's timeout.
 */
const FAILING_US_MAX = 4_000_000;

export function directoryOf(generation: number): string {
  return `/store-${generation}`;
}

function diskCodeOf(error: unknown): string | null {
  if (error instanceof DiskError) return error.code;
  return error instanceof Error ? diskCodeOf(error.cause) : null;
}

class Application<S extends SettingsSpec> {
  readonly #host: Host;
  readonly #engine: EngineUnderTest<S>;
  readonly #settings: Settings<S>;
  readonly #operator: Operator;
  readonly #calls: Calls;
  readonly #running: Set<Promise<boolean>> = new Set();
  /** The open store. Null while it is being opened or closed. */
  #driver: Driver | null = null;
  #hasFailed = false;

  constructor(host: Host, engine: EngineUnderTest<S>, settings: Settings<S>, operator: Operator) {
    this.#host = host;
    this.#engine = engine;
    this.#settings = settings;
    this.#operator = operator;
    this.#calls = new Calls(host);
  }

  async open(): Promise<boolean> {
    return await this.#attempt(async () => {
      const directory = directoryOf(this.#operator.generation);
      await this.#operator.tamperer.beforeOpening(this.#calls, directory);
      const driver = await this.#engine.open(this.#host, directory, this.#settings);
      this.#calls.publish({ type: "recovered", contents: await this.#calls.contents(driver, this.#engine.spaces) });
      this.#driver = driver;
    });
  }

  async run(actions: readonly Action[]): Promise<Outcome> {
    const driver = this.#driver;
    if (driver === null) return { type: "fail", error: "the store is not open" };
    const others = actions.filter((action) => action.do !== REOPEN.do);
    const results = others.map((action) => this.#start(driver, action));
    if (others.length < actions.length) results.push(this.#reopen(driver));
    return (await Promise.all(results)).includes(false) ? { type: "info", error: "an action failed" } : { type: "ok" };
  }

  #start(driver: Driver, action: Action): Promise<boolean> {
    const result = this.#attempt(async () => {
      await perform(driver, action, this.#calls, this.#engine.hasSnapshots);
      if (action["isSynced"] === true) this.#operator.failedBoots = 0;
    });
    this.#running.add(result);
    return result.finally(() => this.#running.delete(result));
  }

  async #reopen(driver: Driver): Promise<boolean> {
    this.#driver = null;
    const id = this.#calls.begin();
    if (!(await this.#attempt(() => driver.close()))) return false;
    // A successful close counts as a flush, unless an earlier error has stopped the store, which may then skip the
    // flush.
    if (!this.#hasFailed) this.#calls.publish({ type: "flushed", id });
    await Promise.all(this.#running);
    this.#host.reachable("a store is closed and opened again");
    return !this.#hasFailed && (await this.open());
  }

  /** Runs `work`, and returns false if it throws a StorageError. Any other error crashes the host. */
  async #attempt(work: () => Promise<void>): Promise<boolean> {
    try {
      await work();
      return true;
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      if (error.code !== "CLOSED" || this.#driver !== null || this.#running.size === 0) this.#fail(error);
      return false;
    }
  }

  #fail(error: StorageError): void {
    const { code, message } = error;
    const diskCode = diskCodeOf(error);
    this.#calls.publish({ type: "error", code, message, isFromDisk: diskCode === "EIO" || diskCode === "ENOSPC" });
    if (this.#hasFailed) return;
    this.#hasFailed = true;
    const operator = this.#operator;
    const nowUs = this.#host.clock.wallUs();
    if (diskCode === "EIO" && operator.failedBoots++ === 0) operator.firstFailureUs = nowUs;
    const hasLasted = operator.failedBoots >= FAILED_BOOTS_MAX || nowUs - operator.firstFailureUs >= FAILING_US_MAX;
    const isLost = diskCode === "EIO" ? hasLasted : diskCode !== "ENOSPC";
    this.#host.timers.after(LINGER_US, () => {
      if (isLost) {
        operator.failedBoots = 0;
        this.#calls.publish({ type: "replaced", directory: directoryOf(++operator.generation) });
      }
      this.#host.exit(message);
    });
  }
}

export function application<S extends SettingsSpec>(
  engine: EngineUnderTest<S>,
  settings: Settings<S>,
  tampersPerMillion: number,
): Program {
  const tamperer = new Tamperer(engine.rootFile, tampersPerMillion);
  const operator: Operator = { generation: 1, failedBoots: 0, firstFailureUs: 0, tamperer };
  return async (host) => {
    const running = new Application(host, engine, settings, operator);
    const socket = host.net.open<Message>({
      port: PORT,
      codec,
      onMessage: async (message, from) => {
        if (message.type === "burst")
          socket.send(from, { type: "done", id: message.id, outcome: await running.run(message.actions) });
      },
    });
    await running.open();
  };
}

export function applicationClient(host: Host, node: string): Client {
  let lastId = 0;
  let finish = (_outcome: Outcome): void => {};
  const socket = host.net.open<Message>({
    port: 0,
    codec,
    onMessage: (message) => {
      if (message.type === "done" && message.id === lastId) finish(message.outcome);
    },
  });
  return {
    invoke: ({ value }) =>
      new Promise((resolve) => {
        const timer = host.timers.after(TIMEOUT_US, () => resolve({ type: "info", error: "timeout" }));
        finish = (outcome) => {
          timer.cancel();
          resolve(outcome);
        };
        socket.send({ host: node, port: PORT }, { type: "burst", id: ++lastId, actions: value as readonly Action[] });
      }),
  };
}
