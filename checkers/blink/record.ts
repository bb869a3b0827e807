/** What the B-link tree reports to its monitors. Keys are byte strings: one character for each byte. */

/** The atomic steps. All but `write` leave the contents of the trees as they are. */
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
  /** Meaningless without a right sibling. */
  readonly high: string;
  /** 0 for none. */
  readonly right: number;
  /** In an index page, a value is the id of a child, as four bytes. */
  readonly entries: readonly (readonly [key: string, value: string])[];
};

/** One record of the log. */
export type PageChange = { readonly page: number } & (
  | { readonly type: "base"; readonly image: PageImage }
  | { readonly type: "put"; readonly key: string; readonly value: string }
  | { readonly type: "remove"; readonly key: string }
  | { readonly type: "linked" | "unlinked" | "free" | "other" }
);

/** An atomic group of records, which ends at the address `end`. */
export type StepRecord = { readonly step: Step; readonly end: number; readonly changes: readonly PageChange[] };

/** Recovery has kept the log up to `end`. */
export type OpenRecord = { readonly directory: string; readonly end: number };

export type BlinkRecords = { readonly "blink-step": StepRecord; readonly "blink-open": OpenRecord };

/** What a caller saw of the generated ids and of a subscriber. `id` joins the records of one subscriber. */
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
  /** The subscriber has waited for an event in vain, or the database was closed. */
  | { readonly type: "drained"; readonly id: number };

/** What a database says of itself when it has been closed. */
export type CloseRecord = { readonly sizeOnDisk: number; readonly pages: number; readonly liveBytes: number };

export type ExtraRecords = { readonly "blink-call": ExtraRecord; readonly "blink-close": CloseRecord };
