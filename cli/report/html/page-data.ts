/**
 * What the pages of a report show, as plain data: written by `run-data.ts` and `campaign-data.ts`, read by the code of
 * the page in the browser.
 */

export type PageVerdict = "held" | "failed" | "unknown";

/**
 * The records of a trace in columns: a hundred thousand objects would double the size of the page and the time to read
 * it. What belongs to each action is kept apart, in texts.ts.
 */
export type RecordColumns = {
  /** The number of the scheduler's event, as the difference from the record before. */
  readonly event: readonly number[];
  /** Microseconds since the record before. */
  readonly afterUs: readonly number[];
  /** Index in `hosts`; -1: the nemesis. */
  readonly host: readonly number[];
  /** Index in `actions`. */
  readonly action: readonly number[];
  /** How many records before this one its cause stands; 0: the scenario did it. */
  readonly back: readonly number[];
  /** Messages that were lost: the record of each, and the host that it was for. */
  readonly lost: readonly (readonly [record: number, host: number])[];
};

/** The part of a long run whose records are in the page. */
export type PageWindow = {
  readonly fromUs: number;
  readonly toUs: number;
  /** Of the whole run. */
  readonly records: number;
};

export type PageOperation = {
  readonly process: number;
  /** Index in `hosts`; -1 when the trace does not show where it ran. */
  readonly host: number;
  /** What was asked and answered, as failures print it. */
  readonly text: string;
  readonly outcome: "ok" | "fail" | "info";
  readonly callUs: number;
  /** Null: no answer came. */
  readonly returnUs: number | null;
  /** How long its client waited: until the answer, until the client's host went down, or until the end. */
  readonly untilUs: number;
  /** When it can have taken effect, so that the history is linearizable; null where no such order is known. */
  readonly pointUs: number | null;
};

export type PageFault = {
  readonly kind: string;
  readonly startUs: number;
  /** Null: it lasted until the end. */
  readonly endUs: number | null;
  /** Indexes in `hosts`. */
  readonly hosts: readonly number[];
  /** Observed differences that it made. */
  readonly effects: number;
  /** Its other fields in the plan: by how much a clock steps, how much a link loses. */
  readonly details: string;
};

/** What a host held itself for, as it reported. */
export type PageRole = {
  readonly host: number;
  readonly role: string;
  readonly fromUs: number;
  readonly toUs: number;
};

export type PageProperty = {
  readonly name: string;
  readonly verdict: "valid" | "invalid" | "unknown";
  readonly reason: string;
  /** The fields that the violation compares. `reason` does not repeat them. */
  readonly differences?: readonly {
    readonly about: string;
    readonly field: string;
    readonly actual: string;
    readonly expected: string;
    readonly sides?: readonly [actual: string, expected: string];
  }[];
  /** Indexes in `operations`: those that prove it. */
  readonly proof: readonly number[];
  /** When it was violated, if the run went on afterwards. */
  readonly timeUs?: number;
};

/** Why the run failed (explain/). */
export type PageExplanation = {
  /** `step`: where a line of the story is in the trace; null for what is said of the run as a whole. */
  readonly lines: readonly {
    readonly text: string;
    readonly step: {
      readonly event: number;
      readonly timeUs: number;
      readonly mark: string;
      readonly source?: string;
    } | null;
    readonly isHeading?: boolean;
  }[];
  /** Of the futures that keep everything up to an event, the share that fails. */
  readonly curve: readonly { readonly event: number; readonly timeUs: number; readonly share: number }[];
  /** The number of the event that decided it; null when none did. */
  readonly decisiveEvent: number | null;
};

/** The failing run next to the same seed without some of its faults, which holds. */
export type PageComparison = {
  /** What is not there: "partition n3 halves", "the last 2 faults". */
  readonly without: string;
  /** Where they part: the first event of this run that is not in the other. */
  readonly event: number;
  readonly timeUs: number;
  /** What happened next in each, a line for each record. */
  readonly here: readonly string[];
  readonly there: readonly string[];
  /** Operations that prove the failure, and how they ended in the other run. */
  readonly answers: readonly { readonly operation: number; readonly there: string }[];
};

/** One row of what a service did. */
export type PageActivity = {
  /** Null if the page holds only another part of the run. */
  readonly record: number | null;
  readonly timeUs: number;
  /** Empty for a fault. */
  readonly host: string;
  readonly kind: "request" | "polling" | "log" | "fault" | "event";
  readonly text: string;
  /** As for a step of the explanation. */
  readonly mark: string;
  /** Only of a request: the server, the source lines that sent it, and the response, or null if there was none. */
  readonly peer?: string;
  readonly code?: string;
  readonly response?: string | null;
};

/** Why a record is hidden at first; empty if it is not. */
export type PageNoise = "" | "packet" | "polling";

/** A run whose programs are seen through their decoded requests. */
export type PageService = {
  /** The steps of the explanation. */
  readonly steps: readonly PageActivity[];
  /** The index of the step at which the page opens. */
  readonly cause: number | null;
  readonly activity: readonly PageActivity[];
  /** By record. */
  readonly noise: readonly PageNoise[];
};

export type RunPage = {
  readonly page: "run";
  readonly scenario: string;
  readonly seed: string;
  readonly verdict: PageVerdict;
  readonly digest: string | null;
  readonly virtualUs: number;
  readonly events: number;
  /** Present for a run against real servers. */
  readonly isLive?: true;
  /** The command that runs it again. */
  readonly replay: string;
  readonly settings: { readonly [name: string]: string | number | boolean };
  readonly properties: readonly PageProperty[];
  readonly explanation: PageExplanation | null;
  readonly comparison: PageComparison | null;
  readonly service: PageService | null;
  readonly hosts: readonly string[];
  readonly actions: readonly string[];
  readonly records: RecordColumns;
  /** Null: every record is here. */
  readonly window: PageWindow | null;
  /** In order of invocation. */
  readonly operations: readonly PageOperation[];
  readonly faults: readonly PageFault[];
  /** The faults of single messages, which no plan has: "1 lost message". */
  readonly messageFaults: string | null;
  readonly roles: readonly PageRole[];
  /** When hosts were down or paused: "down" and "paused" stand for the role. */
  readonly away: readonly PageRole[];
};

export type CampaignPageScenario = {
  readonly name: string;
  readonly runs: number;
  readonly held: number;
  readonly failed: number;
  readonly known?: number;
  readonly unknown: number;
  readonly operations: number;
  readonly events: number;
  readonly wallMsMedian: number;
  /** By kind: how often faults struck, and how often that made an observable difference. */
  readonly faults: { readonly [kind: string]: { readonly injected: number; readonly effective: number } };
  /** How often each rare branch was reached. */
  readonly marks: { readonly [name: string]: number };
  /** Whether the runs were worth their time: medians and shares in per cent. */
  readonly floors: {
    readonly completedMedian: number;
    readonly invokedInFaultWindowPerCent: number;
    readonly infoPerCent: number;
    readonly effectiveFaultsMedian: number;
  };
};

/** Runs of one scenario that failed in the same way, or stayed unknown for one reason. */
export type CampaignPageFinding = {
  readonly scenario: string;
  readonly property: string;
  /** The kind of a failure. */
  readonly kind?: string;
  readonly verdict: "failed" | "known" | "unknown";
  readonly reason: string;
  readonly runs: number;
  /** Its share of the runs, and whether it is new or known. */
  readonly remarks?: readonly string[];
  /** The command that replays the first of `seeds`. */
  readonly replay?: string | null;
  /** The first of them, each with the page of its run where there is one. */
  readonly seeds: readonly { readonly seed: string; readonly page: string | null }[];
  /** The smallest run that fails in this way; null where none was shrunk. */
  readonly smallest: {
    readonly faults: number;
    readonly operations: number;
    readonly replay: string;
    readonly reason?: string;
    readonly clients?: number;
  } | null;
};

/** The episodes of one scenario. `Finding` of run/episodes/episodes.ts describes the fields of a finding. */
export type PageEpisodes = {
  readonly scenario: string;
  readonly coverage: string;
  readonly findings: readonly {
    readonly check: string;
    readonly title: string;
    readonly before?: readonly string[];
    readonly requests: readonly { readonly text: string; readonly response: string }[];
    readonly steps: readonly {
      readonly who?: string;
      readonly text: string;
      readonly reply?: string;
      readonly site?: string;
    }[];
    readonly rows: readonly { readonly label: string; readonly lines: readonly string[] }[];
    readonly remedy: string;
    readonly accept: string;
    readonly also?: readonly { readonly title: string; readonly accept: string }[];
    readonly replay: string | null;
  }[];
};

export type PageAccount = {
  readonly scenario: string;
  readonly sections: readonly {
    readonly title: string;
    readonly routes: readonly { readonly route: string; readonly status: string; readonly reason?: string }[];
  }[];
  readonly remarks: readonly string[];
};

export type CampaignPage = {
  readonly page: "campaign";
  readonly verdict: PageVerdict;
  readonly base: string | null;
  readonly runs: number;
  readonly wallMs: number;
  readonly eventsPerSecond: number;
  readonly scenarios: readonly CampaignPageScenario[];
  readonly findings: readonly CampaignPageFinding[];
  readonly episodes: readonly PageEpisodes[];
  readonly accounts?: readonly PageAccount[];
  /** Why the runs together are unknown. */
  readonly vacuous?: readonly string[];
  /** What the corpus did, what was skipped, and what the baseline had. */
  readonly notes?: readonly string[];
  /** Reachability properties that no run reached. */
  readonly missed: readonly string[];
  /** The first row has the headings. */
  readonly costs?: readonly { readonly cells: readonly string[]; readonly ratio: number; readonly change: string }[];
  /** `failure` is null unless the limit has failed the campaign. */
  readonly costLimit?: { readonly ratio: number; readonly failure: string | null };
};

export type PageData = RunPage | CampaignPage;
