/** The kinds of cost. A cost is named by its kind, and optionally a space and its subject: "messages append". */

export type KindName =
  | ("messages" | "bytes" | "requests" | "connections" | "syncs" | "reads" | "written" | "stored" | "marks")
  | `${"median" | "mean" | "faultMedian" | "faultMean" | "stall" | "recovery"}Us`;

export type CostKind = {
  /** The labels for the total and for one subject. In the second label, "%" stands for the subject. */
  readonly words: readonly [total: string, ofSubject: string];
  /**
   * Smaller values are raised to this minimum in comparisons, so that a ratio to zero is finite, and a tiny change
   * cannot produce a large ratio.
   */
  readonly floor: number;
  readonly isPerOperation?: true;
  /** If set, a value of zero means that the run has no such measurement. */
  readonly isOptional?: true;
};

const COUNT = { floor: 0.5, isPerOperation: true } as const;
const BYTES = { floor: 32, isPerOperation: true } as const;
const LATENCY = { floor: 100, isOptional: true } as const;
/** The smallest wait that comparisons distinguish: half the interval at which a run polls for recovery. */
const WAIT = { floor: 25_000 } as const;

const KINDS: { readonly [Name in KindName]: CostKind } = {
  messages: { ...COUNT, words: ["messages", "% messages"] },
  bytes: { ...BYTES, words: ["bytes sent", "bytes of % messages"] },
  requests: { ...COUNT, words: ["requests", "% requests"] },
  connections: { ...COUNT, words: ["connections", "connections to %"] },
  syncs: { ...COUNT, words: ["syncs", "syncs on %"] },
  reads: { ...COUNT, words: ["disk reads", "disk reads on %"] },
  written: { ...BYTES, words: ["bytes written", "bytes written on %"] },
  stored: { floor: BYTES.floor, words: ["bytes on disk", "bytes on the disk of %"] },
  medianUs: { ...LATENCY, words: ["median latency", "median latency of %"] },
  meanUs: { ...LATENCY, words: ["mean latency", "mean latency of %"] },
  faultMedianUs: { ...LATENCY, words: ["median latency during faults", "median latency of % during faults"] },
  faultMeanUs: { ...LATENCY, words: ["mean latency during faults", "mean latency of % during faults"] },
  stallUs: { ...WAIT, words: ["longest time without a success", "%"] },
  recoveryUs: { ...WAIT, words: ["time to recover", "time until % holds"] },
  marks: { ...COUNT, words: ["marks", "% marks"] },
};

export type NamedCost = CostKind & { readonly kind: KindName; readonly subject: string; readonly text: string };

/**
 * Parses the name of a cost, such as "messages append". Returns undefined for a kind that only a later release knows.
 */
export function costNamed(name: string): NamedCost | undefined {
  const kind = name.split(" ", 1)[0] as KindName;
  if (!Object.hasOwn(KINDS, kind)) return undefined;
  const subject = name.slice(kind.length + 1);
  const [total, ofSubject] = KINDS[kind].words;
  return { ...KINDS[kind], kind, subject, text: subject === "" ? total : ofSubject.replace("%", () => subject) };
}
