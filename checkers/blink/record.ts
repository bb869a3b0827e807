/** What the B-link tree reports to its monitors. Keys are byte strings: one character for each byte. */

/** The kinds of atomic step of the B-link tree. Only `write` changes the keys and values that users see. */
export type Step =
  | "create"
  | "write"
  | "consolidate"
  | "split"
  | "grow"
  | "link"
  | "unlink"
  | "merge"
  | "shrink"
  | "ids";

export type PageImage = {
  readonly tree: number;
  readonly level: number;
  readonly low: string;
  /** The exclusive upper bound of the page's keys. Meaningless if the page has no right sibling. */
  readonly high: string;
  /** The page id of the right sibling, or 0 if there is none. */
  readonly right: number;
  /** In an index page, a value is the id of a child, as four bytes. */
  readonly entries: readonly (readonly [key: string, value: string])[];
};

/** The change that one log record makes to one page. */
export type PageChange = { readonly page: number } & (
  | { readonly type: "base"; readonly image: PageImage }
  | { readonly type: "put"; readonly key: string; readonly value: string }
  | { readonly type: "remove"; readonly key: string }
  | { readonly type: "linked" | "unlinked" | "free" | "other" }
);

/** One atomic step and its group of log records. `end` is the log address just after the group. */
export type StepRecord = { readonly step: Step; readonly end: number; readonly changes: readonly PageChange[] };

/** Published when a database opens. Recovery has kept the log up to the address `end`. */
export type OpenRecord = { readonly directory: string; readonly end: number };

export type BlinkRecords = { readonly "blink-step": StepRecord; readonly "blink-open": OpenRecord };

/** A generated id or a subscriber's event, as the caller saw it. All records of one subscriber have the same `id`. */
export type ExtraRecord =
  | { readonly type: "id"; readonly value: number }
  | {
      readonly type: "subscribed";
      readonly id: number;
      readonly space: string;
      readonly prefix: string;
      readonly queueBytes: number;
    }
  | { readonly type: "event"; readonly id: number; readonly key: string; readonly value: string | null }
  | { readonly type: "overflowed"; readonly id: number }
  /** The subscriber's stream ended, because its wait for an event timed out or the database was closed. */
  | { readonly type: "drained"; readonly id: number };

/** The sizes that a database reports after it has been closed. */
export type CloseRecord = { readonly sizeOnDisk: number; readonly pages: number; readonly liveBytes: number };

export type ExtraRecords = { readonly "blink-call": ExtraRecord; readonly "blink-close": CloseRecord };
