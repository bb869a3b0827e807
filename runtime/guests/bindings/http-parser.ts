/**
 * Wraps Node's HTTP parser so that request timeouts use virtual time. Node measures them in native code with the real
 * clock, so a server would abort requests that were merely slow to simulate.
 */
import { eventHooks } from "../../engine/event-hooks.ts";
import type { Boot } from "../boot.ts";
import type { Internal } from "../internals.ts";

type Callback = (this: object, ...args: unknown[]) => unknown;
type Native = {
  initialize(...args: unknown[]): void;
  remove(): void;
  close(): void;
  [event: number]: Callback | undefined;
};
type Events = {
  readonly kOnMessageBegin: number;
  readonly kOnHeadersComplete: number;
  readonly kOnMessageComplete: number;
};
/**
 * The state of a connection's current request: its start time (null between requests), and whether all headers arrived.
 */
type Progress = { sinceMs: number | null; hasHeaders: boolean };

export function makeHttpParser({ host, internals }: Boot): Internal {
  const real = internals.internalBinding("http_parser");
  const RealParser = real["HTTPParser"] as new () => Native;
  const { kOnMessageBegin, kOnHeadersComplete, kOnMessageComplete } = real["HTTPParser"] as Events;
  const nowMs = (): number => host.clock.monotonicUs() / 1000;
  // Parsers to close when the boot ends. Native code retains each open parser, even a pooled one, and with it the whole
  // boot.
  const open = new Set<Native>();
  eventHooks().afterBoot.push(() => {
    for (const parser of open) parser.close();
  });

  class ConnectionsList {
    readonly #connections: Map<object, Progress> = new Map();

    add(parser: object): Progress {
      const progress = { sinceMs: nowMs(), hasHeaders: false };
      this.#connections.set(parser, progress);
      return progress;
    }

    remove(parser: object): void {
      this.#connections.delete(parser);
    }

    all(): object[] {
      return [...this.#connections.keys()];
    }

    idle(): object[] {
      return this.#where(({ sinceMs }) => sinceMs === null);
    }

    active(): object[] {
      return this.#where(({ sinceMs }) => sinceMs !== null);
    }

    /**
     * Removes and returns the parsers whose request exceeds the headers timeout or the request timeout. 0 means no
     * limit.
     */
    expired(headersMs: number, requestMs: number): object[] {
      const late = this.#where(({ sinceMs, hasHeaders }) => {
        if (sinceMs === null) return false;
        const tookMs = nowMs() - sinceMs;
        return (headersMs > 0 && !hasHeaders && tookMs > headersMs) || (requestMs > 0 && tookMs > requestMs);
      });
      for (const parser of late) this.remove(parser);
      return late;
    }

    #where(holds: (progress: Progress) => boolean): object[] {
      return [...this.#connections].filter(([, progress]) => holds(progress)).map(([parser]) => parser);
    }
  }

  class HTTPParser extends RealParser {
    #list: ConnectionsList | null = null;
    #progress: Progress = { sinceMs: null, hasHeaders: false };

    constructor() {
      super();
      open.add(this);
      this.#follow(kOnHeadersComplete, { hasHeaders: true });
      this.#follow(kOnMessageComplete, { sinceMs: null });
    }

    override initialize(...args: unknown[]): void {
      super.initialize(...args.slice(0, 4));
      this.#list = (args[4] as ConnectionsList | undefined) ?? null;
      if (this.#list === null) return;
      this.#progress = this.#list.add(this);
      // Node's HTTP library clears this callback before each use of the parser, so set it again.
      this[kOnMessageBegin] = () => void Object.assign(this.#progress, begun());
    }

    override close(): void {
      if (open.delete(this)) super.close();
    }

    override remove(): void {
      this.#list?.remove(this);
      this.#list = null;
    }

    /**
     * Applies `change` to the request's progress whenever the parser calls the callback that Node has set for `event`.
     */
    #follow(event: number, change: Partial<Progress>): void {
      let own: Callback | undefined;
      const both: Callback = (...args) => {
        Object.assign(this.#progress, change);
        return own?.apply(this, args);
      };
      const set = (callback: Callback | undefined): void => {
        own = callback;
      };
      Object.defineProperty(this, event, { get: () => (own === undefined ? undefined : both), set });
    }
  }
  const begun = (): Progress => ({ sinceMs: nowMs(), hasHeaders: false });
  return { ...real, HTTPParser, ConnectionsList };
}
