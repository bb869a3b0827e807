/** The types for one execution of requests from a restored state, and for its comparison with other executions. */
import type { Change } from "../../checkers/states/change.ts";
import type { Difference, Effect } from "../../checkers/states/effect.ts";
import type { Noise } from "../../checkers/states/noise.ts";
import { isSuccess } from "../default-client/http-request.ts";
import type { Session } from "../flows/session.ts";
import type { Sent } from "./harness.ts";
import type { Point } from "./profile.ts";
import type { Message, Tap } from "./tap.ts";

/** Sends the requests of one execution, and returns them: A, and B if there is one. They may still be in progress. */
export type Script = (session: Session) => Promise<readonly Sent[]>;

export type Execution = {
  readonly point: Point;
  readonly sent: readonly Sent[];
  readonly change: Change;
  readonly log: Tap["log"];
  readonly undecoded: Tap["undecoded"];
  /** One description for each program that exited by itself during the execution. */
  readonly crashes: readonly string[];
  /** The first message of a transaction that the execution left open, or undefined if there is none. */
  readonly leak: Message | undefined;
  /** The message at which the request was to be suspended, if the request never sent it. */
  readonly missed?: Message | undefined;
};

/** An execution that others are compared with, such as a serial order. Its result is cached by `key`. */
export type Reference = { readonly key: string; readonly label: string; readonly script: Script };

export type Compared = { readonly label: string; readonly effect: Effect; readonly difference: Difference };
export type Mismatch = { readonly found: Effect; readonly references: readonly Compared[] };

export function statusesOf({ sent }: Pick<Execution, "sent">): string {
  return sent
    .map(({ response }) => ("hasOnlyErrors" in response! ? "errors" : (response!.status ?? "none")))
    .join(" and ");
}

/**
 * Summarizes the net change of each table's row count, as a string to compare. Noisy and expiring collections are
 * omitted.
 */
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

/** True if a request was sent and got no response, or a 5xx status. 503 is excluded, since it only asks for a retry. */
export function isError({ response }: Sent): boolean {
  return response!.status === null ? response!.isSent : response!.status >= 500 && response!.status !== 503;
}

export function hasSucceeded({ response }: Sent): boolean {
  return response !== undefined && isSuccess(response);
}
