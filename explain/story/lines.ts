/** The lines that an explanation in sentences chooses from. */
import type { Report } from "../reruns/recording.ts";
import type { Evidence } from "../../checkers/verdict.ts";
import type { TraceRecord } from "../../sim/trace.ts";
import type { Sentence } from "../../run/definition/sentences.ts";
import { describeRecord } from "../trace/describe.ts";
import { notice } from "./facts.ts";
import { type Candidate, isNamedIn } from "./objects.ts";
import { noticeOf } from "./steps.ts";
import { listed } from "./words.ts";

export type Line = Candidate & {
  /** Its place in the trace. A report comes before the record at its `at`. */
  readonly at: number;
  readonly event: number;
  readonly timeUs: number;
  readonly report: Report | null;
  readonly sentence?: Sentence;
  /** The hosts that did the same later. Its own host is listed once for each repetition. */
  readonly others: string[];
};

const FILE_CHANGE = /^disk\.(write|append|sync|syncDir|truncate|rename|unlink)$/;
/** Of a larger record, only the sentences about named objects count. */
const BATCH_MAX = 6;

/** In the order of the run: the sentences, what happened to machines, and the changes of files that are named or in `folders`. */
export function linesOf(
  trace: readonly TraceRecord[],
  reports: readonly Report[],
  { proof, lines }: Evidence,
  leads: ReadonlyMap<number, number>,
  rejected: Report | null,
  folders: readonly string[],
  values: readonly string[],
): readonly Line[] {
  const calls = proof.map(({ process, callUs, returnUs, isPending }) => ({
    client: trace.find(({ action, data }) => action === "client.invoke" && data!["process"] === process)?.host,
    callUs,
    returnUs: isPending ? callUs : returnUs,
  }));
  const isOfCall = ({ host, timeUs, sentences }: Report): boolean =>
    calls.some(
      ({ client = null, callUs, returnUs }) =>
        client !== null &&
        timeUs >= callUs &&
        timeUs <= returnUs &&
        (client === host || sentences.some(({ about }) => about.includes(client))),
    );
  // What a host did just before it answered, in the same event, is what the answer rests on.
  const ofCalls = new Set(
    reports.flatMap((report, i) =>
      isOfCall(report) ? [report, ...(reports[i - 1]?.event === report.event ? [reports[i - 1]] : [])] : [],
    ),
  );
  const sentences = reports.flatMap((report) =>
    report.sentences.map((sentence): Line => {
      const { text, about } = sentence;
      const { at, event, timeUs, host, kind } = report;
      const isOfProof =
        (report === rejected || about.length > 0) &&
        (report === rejected || ofCalls.has(report)) &&
        (report.sentences.length <= BATCH_MAX ||
          calls.some(({ client }) => client === host || about.includes(client!)));
      const clauses = text.replace(/".*?"|[^\s;]*\d[^\s;]*/g, "").split(";");
      const label = `${kind} ${clauses.map((clause) =>
        clause
          .match(/[a-z]+/gi)
          ?.slice(0, 2)
          .join(" "),
      )}`;
      const own = about.filter((name) => !calls.some(({ client }) => client === name));
      const objects = [...own, ...values.filter((value) => isNamedIn(text, value) && !isNamedIn(`${own}`, value))];
      const place = { at: at - 0.5, event, timeUs, host, lead: leads.get(event) ?? 0 };
      return { ...sentence, ...place, about: objects, label, isOfProof, report, sentence, others: [] };
    }),
  );
  const notices = trace.flatMap((record, at): Line[] => {
    const { event, timeUs, host, action, data } = record;
    const [isChange, path] = [FILE_CHANGE.test(action), String(data?.["path"])];
    const within = isChange || action === "disk.open" ? folders.filter((each) => `${path}/`.startsWith(each)) : [];
    const about = isChange && isNamedIn(lines[0]!, path) ? [path] : within;
    const fact = noticeOf(trace, at) ?? (about.length === 0 ? null : notice(action, describeRecord(record)));
    if (host === null || fact === null) return [];
    return [
      {
        at,
        event,
        timeUs,
        host,
        text: fact.head,
        about,
        label: fact.label,
        isOfProof: false,
        lead: 0,
        report: null,
        others: [],
      },
    ];
  });
  return [...sentences, ...notices].sort((x, y) => x.at - y.at);
}

/** Replicas that report the same sentence share the line of the first, and so does a host that only repeats itself. */
export function merged(lines: readonly Line[], required: ReadonlySet<Line>): readonly Line[] {
  const firsts = new Map<string, Line>();
  const latest = new Map<string, Line>();
  return lines.filter((line) => {
    const before = latest.get(line.host);
    if (before?.text === line.text && (!required.has(line) || (required.has(before) && line.about.length === 0))) {
      before.others.push(line.host);
      return false;
    }
    const first = line.about.length === 0 ? undefined : firsts.get(line.text);
    const isCopy = first !== undefined && !required.has(line) && ![first.host, ...first.others].includes(line.host);
    if (isCopy) first.others.push(line.host);
    else firsts.set(line.text, line);
    if (isCopy) latest.delete(line.host);
    else latest.set(line.host, line);
    return !isCopy;
  });
}

export function textOf({ host, text, others }: Line): string {
  const peers = others.filter((other) => other !== host);
  const times = peers.length === others.length ? "" : ` (${others.length - peers.length + 1} times)`;
  return `${host} ${text}${times}${peers.length === 0 ? "" : ` (likewise ${listed(peers)})`}`;
}
