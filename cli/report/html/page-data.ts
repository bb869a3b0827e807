/**
 * The data that the HTML report's pages show. `run-data.ts` and `campaign-data.ts` produce it, and the page's code
 * reads it in the browser.
 */

/** The `action` of a record that is added for a step of the explanation which has no record in the trace. */
export const STEP_ACTION = "host.step";

/** The `action` of the record of a nemesis's entry in a recorded history. */
export const NEMESIS_ACTION = "nemesis.entry";

/** The length of one entry on the time axis, for a recorded history without times. */
export const ENTRY_US = 1_000;

export type PageVerdict = "held" | "failed" | "unknown";

/**
 * The records of a trace, stored as columns: 100,000 objects would double the page's size and load time. Each record's
 * data is stored separately (see texts.ts).
 */
export type RecordColumns = {
  /** For each record, its scheduler event number minus that of the previous record. */
  readonly event: readonly number[];
  /** For each record, the microseconds since the previous record. */
  readonly afterUs: readonly number[];
  /** For each record, the index of its host in `hosts`, or -1 if it has no host, as with the nemesis's records. */
  readonly host: readonly number[];
  /** For each record, the index of its action in `actions`. */
  readonly action: readonly number[];
  /**
   * For each record, the distance back to the record that caused it. 0 means that the scenario caused it, or that the
   * cause is not in the page.
   */
  readonly back: readonly number[];
  /** The lost messages: for each, the index of its record and the index of its destination host. */
  readonly lost: readonly (readonly [record: number, host: number])[];
};

/** The time range of a long run for which the HTML page contains trace records. */
export type PageWindow = {
  readonly fromUs: number;
  readonly toUs: number;
  /** The index in the whole trace of the page's first record. */
  readonly first: number;
  /** The number of trace records in the whole run. */
  readonly records: number;
};

export type PageOperation = {
  readonly process: number;
  /** The index in `hosts` of the client that ran the operation, or -1 if the trace does not show it. */
  readonly host: number;
  /** The operation and its result, as the terminal prints them in a failure. */
  readonly text: string;
  readonly outcome: "ok" | "fail" | "info";
  readonly callUs: number;
  /** The time of the operation's completion, or null if it never completed. */
  readonly returnUs: number | null;
  /** The time until which the client waited: the completion, the crash of the client's host, or the end of the run. */
  readonly untilUs: number;
  /** A linearization point: a time at which the operation can have taken effect. Null if no linearization is known. */
  readonly pointUs: number | null;
};

export type PageFault = {
  readonly kind: string;
  /** The index of the record that injects the fault, or null if the page contains only another part of the run. */
  readonly record: number | null;
  readonly startUs: number;
  /** The time at which the fault was healed, or null if it lasted until the end of the run. */
  readonly endUs: number | null;
  /** The indexes in the page's `hosts` of the hosts that the fault affected. */
  readonly hosts: readonly number[];
  /** The number of observable effects that the fault had, such as dropped packets. Null in a recorded history. */
  readonly effects: number | null;
  /** The fault's other parameters as text, such as the size of a clock step or a link's loss rate. */
  readonly details: string;
};

/** A time span during which a host reported that it had a role, such as leader. */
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
  /** True if the property had nothing to check in this run. */
  readonly isIdle: boolean;
  /** True for a named invariant. Its `reason` has a line for each host's state that it read. */
  readonly isInvariant: boolean;
  /** The fields whose actual and expected values differ in the violation. `reason` does not repeat them. */
  readonly differences?: readonly {
    readonly about: string;
    readonly field: string;
    readonly actual: string;
    readonly expected: string;
    readonly sides?: readonly [actual: string, expected: string];
  }[];
  /** The indexes in `operations` of the operations that prove the violation. */
  readonly proof: readonly number[];
  /** The index in `operations` of the operation that is the violation, if one is. */
  readonly violation?: number | undefined;
  /** The time of the violation, if the run continued after it. */
  readonly timeUs?: number;
};

/** The explanation of why the run failed, as computed in explain/. */
export type PageExplanation = {
  /**
   * The lines of the explanation. `step` locates a line in the trace, and is null for a line about the run as a whole.
   */
  readonly lines: readonly {
    readonly text: string;
    readonly step: {
      readonly event: number;
      readonly timeUs: number;
      readonly mark: string;
      readonly source?: string;
      /**
       * The index of the step's record in the whole trace. If `hasNoRecord` is set, the index of the last record before
       * the step.
       */
      readonly record: number;
      readonly hasNoRecord?: boolean;
      readonly host?: string;
    } | null;
    readonly isHeading?: boolean;
  }[];
  /** For selected events, the share of reruns that fail when everything up to that event is kept the same. */
  readonly curve: readonly { readonly event: number; readonly timeUs: number; readonly share: number }[];
};

/** A comparison of the failing run with a passing run of the same seed that lacks some of its faults. */
export type PageComparison = {
  /** Describes what was removed to obtain the passing run, such as "the last 2 faults". */
  readonly without: string;
  /** The event at which the two runs diverge: the first event of the failing run that the passing run lacks. */
  readonly event: number;
  readonly timeUs: number;
  /** The records that follow the divergence, one per line: `here` in the failing run, `there` in the passing run. */
  readonly here: readonly string[];
  readonly there: readonly string[];
  /**
   * The operations that prove the failure, each with its text in the passing run (`there`), which is empty if it was
   * not invoked there.
   */
  readonly answers: readonly { readonly operation: number; readonly there: string }[];
};

/** One row of a service's activity table, such as a request, a log line or a fault. */
export type PageActivity = {
  /** The index of the row's trace record, or null if the page contains only another part of the run. */
  readonly record: number | null;
  readonly timeUs: number;
  /** The name of the host on which the activity happened. Empty for a fault. */
  readonly host: string;
  readonly kind: "request" | "polling" | "log" | "fault" | "event";
  readonly text: string;
  /** The row's label as a step of the explanation, such as "fault" or "violation". Empty if it has none. */
  readonly mark: string;
  /**
   * The server to which a request was sent. Only requests have this field, `code` (the source lines that sent it) and
   * `response` (null if there was none).
   */
  readonly peer?: string;
  readonly code?: string;
  readonly response?: string | null;
};

/** Why a trace record is initially hidden: it is a TCP packet, or idle polling. Empty if it is shown. */
export type PageNoise = "" | "packet" | "polling";

/** The additional page data of a service's run, whose network traffic is decoded into requests. */
export type PageService = {
  /** The steps that led to the failure, as rows of the activity table. */
  readonly steps: readonly PageActivity[];
  /** The index in `steps` of the step that is selected when the page opens, or null if there is none. */
  readonly cause: number | null;
  readonly activity: readonly PageActivity[];
  /** For each trace record, why it is initially hidden, if it is. */
  readonly noise: readonly PageNoise[];
};

/** Relative links from the page of a campaign's failure to the related pages that exist. */
export type PageLinks = { readonly campaign?: string; readonly shrunk?: string; readonly original?: string };

/**
 * The additional page data of a recorded history. Its `scenario` is the file, its hosts are lanes of processes, its
 * events are the entries, and its explanation is the longest valid order or a cycle of transactions.
 */
export type PageHistory = {
  readonly model: string;
  /** False if the file has no usable times, so that the axis counts entries. */
  readonly hasTimes: boolean;
  /** The heading of the explanation's steps. */
  readonly heading: string;
  /** True if each step must precede the next, and the last must precede the first. */
  readonly isCycle: boolean;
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
  readonly isShrunk?: true;
  readonly history?: PageHistory;
  readonly links?: PageLinks;
  /** The command that replays the run. */
  readonly replay: string;
  readonly settings: { readonly [name: string]: string | number | boolean };
  readonly properties: readonly PageProperty[];
  readonly explanation: PageExplanation | null;
  readonly comparison: PageComparison | null;
  readonly service: PageService | null;
  readonly hosts: readonly string[];
  readonly actions: readonly string[];
  readonly records: RecordColumns;
  /** The time range for which the page has trace records, or null if it has all records. */
  readonly window: PageWindow | null;
  /** The clients' operations, in order of invocation. */
  readonly operations: readonly PageOperation[];
  readonly faults: readonly PageFault[];
  /**
   * Describes the faults of single messages, which are not part of the plan, such as "1 lost message". Null if there
   * are none.
   */
  readonly messageFaults: string | null;
  readonly roles: readonly PageRole[];
  /** The time spans during which hosts were down or paused. Their `role` is "down" or "paused". */
  readonly away: readonly PageRole[];
};

export type CampaignPageScenario = {
  readonly name: string;
  readonly description?: string | undefined;
  readonly checks: {
    /** Each property with the number of runs in which it had something to check. */
    readonly properties: readonly (readonly [name: string, runs: number])[];
    /** A sentence on the comparison with a TLA+ specification, or null if no run was compared. */
    readonly specification: string | null;
  };
  /** The fault kinds that the scenario allows. Undefined in the report of an earlier release. */
  readonly allowedKinds?: readonly string[] | undefined;
  readonly runs: number;
  readonly held: number;
  readonly failed: number;
  readonly known?: number;
  readonly unknown: number;
  readonly operations: { readonly ok: number; readonly fail: number; readonly info: number };
  readonly events: number;
  readonly wallMsMedian: number;
  /** For each fault kind, how many faults were injected, and how many of them had an observable effect. */
  readonly faults: { readonly [kind: string]: { readonly injected: number; readonly effective: number } };
  /** How often each mark (a named place in the code) was reached. */
  readonly marks: { readonly [name: string]: number };
  /** Measures of how much the runs tested: medians per run, and percentages of operations. */
  readonly floors: {
    readonly completedMedian: number;
    readonly invokedInFaultWindowPerCent: number;
    readonly infoPerCent: number;
    readonly effectiveFaultsMedian: number;
  };
};

/** A group of runs of one scenario that failed in the same way, or had an unknown verdict for the same reason. */
export type CampaignPageFinding = {
  readonly scenario: string;
  readonly property: string;
  /** The kind of failure, such as "linearizable: stale read". Absent for unknown verdicts. */
  readonly kind?: string;
  readonly verdict: "failed" | "known" | "unknown";
  readonly reason: string;
  readonly runs: number;
  /** Short remarks on the kind of failure: its share of the runs, and whether it is new or known. */
  readonly remarks?: readonly string[];
  /** The command that replays the first of `seeds`. */
  readonly replay?: string | null;
  /** The seeds of the first few of these runs, each with a link to its page, or null if it has no page. */
  readonly seeds: readonly { readonly seed: string; readonly page: string | null }[];
  /** The smallest run that fails in this way, or null if none was shrunk. */
  readonly smallest: {
    readonly faults: number;
    readonly operations: number;
    readonly replay: string;
    readonly reason?: string;
    readonly clients?: number;
    /** The link to the shrunk run's page, or null if it has none. */
    readonly page: string | null;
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
  /** The reasons why the campaign's verdict is unknown, and notes about failures that occur even without faults. */
  readonly vacuous?: readonly string[];
  /** Summary lines about the corpus and the comparison with the baseline. */
  readonly notes?: readonly string[];
  /** A sentence on the runs that were repeated to check determinism. */
  readonly determinism?: string;
  /** What was skipped, never reached or tested too little, apart from the lines in `vacuous`. */
  readonly leftOut: readonly string[];
  /** The table that compares costs with the baseline. The first row has the headings. */
  readonly costs?: readonly { readonly cells: readonly string[]; readonly ratio: number; readonly change: string }[];
  /** The ratio given with `--cost-limit`. `failure` is the message if a cost exceeded it, and otherwise null. */
  readonly costLimit?: { readonly ratio: number; readonly failure: string | null };
};

export type PageData = RunPage | CampaignPage;
