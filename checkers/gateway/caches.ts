/**
 * Checks each gateway instance's cache of the configuration. It must equal one revision of the store, never move to an
 * older revision, and be fresh while the instance is serving.
 */
import type { PlainJson } from "../history.ts";
import { isSameValue } from "../values.ts";
import type { Demand } from "./properties.ts";
import { type Boot, type Hooks, SLACK_US, type Traffic } from "./traffic.ts";

/** The body of `GET /v1/cache`. */
type Contents = {
  readonly revision: number;
  readonly records: { readonly [key: string]: number };
  readonly values: { readonly [key: string]: PlainJson };
  readonly malformed: readonly string[];
};

export class Caches implements Hooks {
  readonly #traffic: Traffic;
  readonly #demand: Demand;
  /** The revision in each boot's latest response to `GET /v1/cache`. */
  readonly #shown: Map<Boot, number> = new Map();

  constructor(traffic: Traffic, demand: Demand) {
    this.#traffic = traffic;
    this.#demand = demand;
  }

  readonly answered: NonNullable<Hooks["answered"]> = ({ boot, request }, { body }) => {
    if (request.path !== "/v1/cache") return;
    const { revision, records, values, malformed } = JSON.parse(body) as Contents;
    // Until it first loads the records, a cache is empty and reports revision 0. The empty store has revision 1.
    const stored = this.#traffic.store.at(Math.max(1, revision))?.stored;
    const isEqual = (key: string): boolean => {
      const record = stored?.get(key);
      if (record === undefined || records[key] !== record.revision) return false;
      const isMalformed = record.isMalformed === true;
      return (
        malformed.includes(key) === isMalformed && isSameValue(values[key] ?? null, isMalformed ? null : record.fields)
      );
    };
    const wrong = [...(stored?.keys() ?? ["its revision"]), ...Object.keys(records)].find((key) => !isEqual(key));
    const differs = `At revision ${revision}, the cache of ${boot.name} differs from the store in`;
    this.#demand("caches", wrong === undefined, () => `${differs} ${wrong}.`);
    this.#demandAtLeast(boot, revision, boot.knownRevision);
    this.#shown.set(boot, revision);
  };

  readonly reported: NonNullable<Hooks["reported"]> = (boot, { state, revision }) => {
    const { store, nowUs, limits } = this.#traffic;
    const fresh = state === "serving" ? store.revisionAt(nowUs - limits.staleUs - SLACK_US) : 1;
    this.#demandAtLeast(boot, revision, Math.max(fresh, boot.knownRevision));
    const isRight =
      boot.signalledUs !== null
        ? state === "draining"
        : state === "serving" || (state === "stale" && !(limits.isCalm && boot.hasServed));
    this.#demand("caches", isRight, () => `${boot.name} is ${state} without a cause.`);
  };

  /** Returns the reason why the host's gateway instance does not yet serve the latest revision, or null if it does. */
  behind(host: string): string | null {
    const boot = this.#traffic.bootOf(host);
    const { revision } = this.#traffic.store.latest;
    if (boot?.status?.state !== "serving") return `${host} is ${boot?.status?.state ?? "silent"}`;
    const shown = this.#shown.get(boot) ?? 0;
    return shown === revision ? null : `the cache of ${host} is at revision ${shown}, and the store at ${revision}`;
  }

  #demandAtLeast({ name }: Boot, revision: number, least: number): void {
    const isRecent = Math.max(1, revision) >= least;
    this.#demand("caches", isRecent, () => `The cache of ${name} is at revision ${revision}, but must have ${least}.`);
  }
}
