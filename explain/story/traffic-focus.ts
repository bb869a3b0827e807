/** What a failure of guests is about, and the lines of its faults. */
import type { Suspect } from "../reruns/without.ts";
import type { Evidence } from "../../checkers/verdict.ts";
import type { RunOutcome } from "../../run/result.ts";
import type { TraceRecord } from "../../sim/trace.ts";
import { type ChainLine, inWords } from "../trace/chain.ts";
import { wordsIn } from "./carriers.ts";
import { strikesOf, variantOf } from "./faults.ts";
import type { Line } from "./traffic-lines.ts";
import { listed, ms } from "./words.ts";

export type Focus = {
  /** Ids and values that messages may carry. */
  readonly values: readonly string[];
  readonly hosts: ReadonlySet<string>;
  /** Hosts that a value should name and does not, such as the members that a view lacks. */
  readonly missing: readonly string[];
  /** Two values differ only in the order of their parts. */
  readonly isOfOrder: boolean;
  /** When each operation of the proof ran, and on which client. */
  readonly calls: readonly { readonly host: string; readonly from: number; readonly to: number }[];
  /** Records from this index on came after the violation. */
  readonly until: number;
};

const VALUES_MAX = 6;
const OPERATIONS_MAX = 3;
const FAULTS_MAX = 5;
export const RECEIPTS_MAX = 8;

export function focusOf(evidence: Evidence, trace: readonly TraceRecord[], end: number | null): Focus {
  const { about = [], differences = [], proof, lines, timeUs } = evidence;
  const names = new Set(trace.map(({ host }) => host));
  const isValue = (word: string): boolean =>
    (/\d/.test(word) || lines[0]!.includes(`"${word}"`)) && !/^[\d.]+$/.test(word) && !names.has(word);
  const [actual, expected] = [differences.map((each) => each.actual), differences.map((each) => each.expected)].map(
    (texts) => wordsIn(texts.join(" ")),
  );
  const partsOf = (text: string): string => text.split(/\W+/).sort().join();
  const inProof = proof.map(({ input, output }) => JSON.stringify([input, output])).join(" ");
  const given = wordsIn(inProof);
  // The values come from the first of these sources that has one, so the most exact is first.
  const sources = [
    wordsIn(about.join(" ")),
    [...actual!, ...expected!].filter((word) => actual!.has(word) !== expected!.has(word)),
    wordsIn(lines[0]!),
    wordsIn(
      lines
        .slice(1, 3)
        .filter((line) => !/^\s*at /.test(line))
        .join(" "),
    ),
    given,
  ];
  const found = sources.map((words) => [...words].filter(isValue)).find(({ length }) => length > 0) ?? [];
  // A violation is often about a key, and only its text has the values. A number counts if an operation had it, or
  // if there is nothing else.
  const isData = (word: string): boolean =>
    isValue(word) || (/^\d\d+$/.test(word) && (given.has(word) || proof.length + found.length === 0));
  const claim = lines[0]!.replace(/[\d.,]+ m?s\b|event \d+|\. [A-Z].*/g, "");
  const said = wordsIn([claim, ...differences.map(({ field }) => field)].join(" "));
  const values = [...new Set([...found, ...[...said].filter(isData)])];
  const ofProof = proof
    .slice(-OPERATIONS_MAX)
    .map(({ process, callUs, returnUs }) =>
      trace.flatMap(({ action, timeUs, data }, at) =>
        action.startsWith("client.") &&
        data!["process"] === process &&
        timeUs === (action === "client.invoke" ? callUs : returnUs)
          ? at
          : [],
      ),
    );
  const calls = ofProof.flatMap(([from, to = from]) =>
    from === undefined ? [] : { host: trace[from]!.host!, from, to: to! },
  );
  const clients = calls.map(({ host }) => host);
  const named = [...wordsIn([...about, lines[0], ...differences.map(({ text }) => text)].join(" ")), ...clients];
  const after = timeUs === undefined ? -1 : trace.findIndex((record) => record.timeUs > timeUs);
  const missing = [...expected!].filter((word) => names.has(word) && !actual!.has(word));
  return {
    values: (values.length > 0 ? values : missing).slice(0, VALUES_MAX),
    missing,
    hosts: new Set(named.filter((word) => names.has(word))),
    isOfOrder: differences.some((each) => partsOf(each.actual) === partsOf(each.expected)),
    calls,
    until: end ?? (after < 0 ? trace.length : after),
  };
}

/** Where the violation's hosts received the messages of these lines. */
export function receiptsOf(
  lines: readonly Line[],
  trace: readonly TraceRecord[],
  { hosts, until }: Focus,
): readonly ChainLine[] {
  return trace
    .slice(0, until)
    .flatMap(({ action, event, host }, at) =>
      /^net\.(deliver|data)$/.test(action) && hosts.has(host!)
        ? lines
            .filter((line) => line.request?.events.includes(event) && line.hosts.indexOf(host!) > 0)
            .map((line) => ({ at, text: `${host} receives the message of #${line.event} from ${line.hosts[0]}` }))
        : [],
    )
    .slice(0, RECEIPTS_MAX);
}

/** `places`: the indexes of the records with which a fault begins and ends. Those during `harmed` are preferred. */
export function faultLinesOf(
  { trace, result }: RunOutcome,
  suspects: readonly Suspect[],
  until: number,
  harmed: readonly number[] = [],
): { readonly places: readonly number[]; readonly text: string }[] {
  const strikes = suspects.flatMap((suspect) => strikesOf(suspect, trace));
  const harm = ([from = 0, to = from]: readonly number[]): number => Number(harmed.some((at) => at > from && at < to));
  return strikes
    .map((strike) => {
      const at = trace.indexOf(strike);
      if (strike.action !== "nemesis.strike") return { places: [at], text: inWords(strike) };
      const { fault, kind, hosts, links } = strike.data!;
      const find = (action: string): number =>
        trace.findIndex((each) => each.action === action && each.data!["fault"] === fault);
      const [effect, heal] = [find("nemesis.effect"), find("nemesis.heal")];
      const planned = result.input.plan!.faults[Number(fault)]!;
      const { remarks, lasts } = variantOf(planned);
      const where = listed([hosts ?? [], links ?? []].flat().map(String), 6);
      if (planned.kind === "action") return { places: [at], text: `the action ${planned.name} begins on ${where}` };
      const text = `${kind}${where === "" ? "" : ` of ${where}`}`;
      if (lasts === "span" && heal >= 0)
        return { places: [at, heal], text: `${text} until ${ms(trace[heal]!.timeUs)}${remarks}` };
      return { places: [lasts === "instant" && effect >= 0 ? effect : at], text: text + remarks };
    })
    .filter(({ places }) => places[0]! < until)
    .sort((x, y) => harm(x.places) - harm(y.places))
    .slice(-FAULTS_MAX)
    .sort((x, y) => x.places[0]! - y.places[0]!);
}
