/** One execution of requests from a restored state, and its comparison with others. */
import type { Change } from "../../checkers/states/change.ts";
import type { Difference, Effect } from "../../checkers/states/effect.ts";
import type { Noise } from "../../checkers/states/noise.ts";
import { isSuccess } from "../default-client/http-request.ts";
import type { Session } from "../flows/session.ts";
import type { Sent } from "./lab.ts";
import type { Point } from "./profile.ts";
import type { Message, Tap } from "./tap.ts";

/** Sends requests, and returns A and any B. They may still be in progress. */
export type Script = (session: Session) => Promise<readonly Sent[]>;

export type Execution = {
  readonly point: Point;
  readonly sent: readonly Sent[];
  readonly change: Change;
  readonly log: Tap["log"];
  readonly undecoded: Tap["undecoded"];
  /** Why programs ended. */
  readonly crashes: readonly string[];
  /** The message that began a transaction which stays open. */
  readonly leak: Message | undefined;
  /** The message that was to be held, and was not sent. */
  readonly missed?: Message | undefined;
};

/** What another execution is compared with. Those with the same `key` are executed once. */
export type Reference = { readonly key: string; readonly label: string; readonly script: Script };

export type Compared = { readonly label: string; readonly effect: Effect; readonly difference: Difference };
export type Mismatch = { readonly found: Effect; readonly references: readonly Compared[] };

export function statusesOf({ sent }: Pick<Execution, "sent">): string {
  return sent
    .map(({ response }) => ("hasOnlyErrors" in response! ? "errors" : (response!.status ?? "none")))
    .join(" and ");
}

/** By how many rows each table has grown. */
export function rowCountsOf({ changed }: Change, noise: Noise): string {
  return changed
    .filter(({ collection }) => collection.isExpiring !== true && !noise.collections.has(collection.name))
    .filter(({ added, removed }) => added.length !== removed.length)
    .map(({ collection, added, removed }) => `${collection.name} ${added.length - removed.length}`)
    .join();
}

export function messagesOf({ log }: Pick<Execution, "log">): Message[] {
  return log.filter((each) => typeof each !== "string");
}

/** A 5xx status other than 503, with which a server asks for a retry, or no response to a request that was sent. */
export function isError({ response }: Sent): boolean {
  return response!.status === null ? response!.isSent : response!.status >= 500 && response!.status !== 503;
}

export function hasSucceeded({ response }: Sent): boolean {
  return response !== undefined && isSuccess(response);
}
