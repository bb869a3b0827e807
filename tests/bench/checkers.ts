/**
 * Checkers of linearizability: check time on recorded histories, parsing excluded, shrinking off.
 *
 * The histories are public test data (SEEDBED_TEST_DATA). Each figure is the median of five after a warm-up. Porcupine's
 * own times next to them were measured once on a machine of this kind (porcupine 55508eb, 2 processors).
 */
import { checkHistory } from "../../checkers/check.ts";
import { readHistory, type RecordedHistory } from "../../checkers/formats/read-history.ts";
import {
  GENERATED_ROWS,
  HARD_CAS_FILES,
  type HistoryRow,
  PORCUPINE_ROWS,
} from "../../checkers/histories-table.fixture.ts";
import { publicText } from "../../checkers/public-histories.fixture.ts";
import { hasPublicData, SKIP_NOTICE } from "../public-data.ts";
import { median, row, secondsOf } from "./measure.ts";

const TIMES = 5;
/** The seven etcd logs that take porcupine longest, with its milliseconds. */
const HARD_ETCD: Readonly<Record<string, string>> = {
  "002": "103",
  "007": "76",
  "040": "6.6",
  "057": "35",
  "075": "13",
  "080": "5.3",
  "099": "34",
};

type LoadedHistory = { readonly row: HistoryRow; readonly history: RecordedHistory };

function load(one: HistoryRow): LoadedHistory {
  return { row: one, history: readHistory([publicText(one.file)]) };
}

/** Milliseconds of one check. Throws when the verdict is not the published one: a wrong answer has no time. */
async function millisecondsOf({ row: one, history }: LoadedHistory): Promise<number> {
  let verdict = "";
  const seconds = await secondsOf(() => {
    verdict = checkHistory(history, { model: one.model, options: one.options, isShrinking: false }).kind;
  });
  if (verdict !== one.verdict) throw new Error(`${one.file}: expected ${one.verdict}, found ${verdict}`);
  return seconds * 1000;
}

/** The median for each history; all are measured once in a round, so that none profits from being alone. */
async function mediansOf(loaded: readonly LoadedHistory[]): Promise<number[]> {
  const rounds: number[][] = [];
  for (let round = 0; round <= TIMES; round++) {
    const times: number[] = [];
    for (const one of loaded) times.push(await millisecondsOf(one));
    if (round > 0) rounds.push(times); // the first one warms up
  }
  return loaded.map((_, i) => median(rounds.map((times) => times[i] ?? Number.NaN)));
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}

function milliseconds(value: number): string {
  return `${value.toFixed(value < 10 ? 2 : 1)} ms`;
}

async function benchPorcupine(): Promise<void> {
  const loaded = PORCUPINE_ROWS.map(load);
  const etcd = loaded.filter((one) => one.row.format === "jepsen-log");
  const times = await mediansOf(etcd);
  row(`sum over ${etcd.length} etcd logs`, milliseconds(sum(times)), "porcupine 287 ms");
  etcd.forEach(({ row: { file } }, i) => {
    const number = /etcd_(\d+)/.exec(file)?.[1] ?? "";
    const theirs = HARD_ETCD[number];
    if (theirs !== undefined) row(`etcd_${number}`, milliseconds(times[i] ?? Number.NaN), `porcupine ${theirs} ms`);
  });
  row("slowest etcd log", milliseconds(Math.max(...times)));
  const kv = loaded.filter((one) => one.row.format !== "jepsen-log");
  const kvTimes = await mediansOf(kv);
  const theirs: Readonly<Record<string, string>> = { "c50-ok": "120 to 137", "c50-bad": "12.7", "c10-ok": "0.42" };
  kv.forEach(({ row: { file } }, i) => {
    const name = file.replace(/^.*\/|\.txt$/g, "");
    const note = theirs[name] === undefined ? "" : `porcupine ${theirs[name]} ms`;
    row(`kv ${name}`, milliseconds(kvTimes[i] ?? Number.NaN), note);
  });
}

async function benchGenerated(): Promise<void> {
  const special = GENERATED_ROWS.filter(({ file, model }) => /-n10000-/.test(file) && model !== "cas-register");
  const loaded = special.map(load);
  const times = await mediansOf(loaded);
  for (const model of new Set(special.map((one) => one.model))) {
    const ours = times.filter((_, i) => special[i]?.model === model);
    row(
      `${model}, 10,000 operations: slowest of ${ours.length}`,
      milliseconds(Math.max(...ours)),
      "asked: at most 40 ms",
    );
  }
  const counters = GENERATED_ROWS.filter(({ model }) => model === "counter").map(load);
  row(
    `counter, 1,000 operations: slowest of ${counters.length}`,
    milliseconds(Math.max(...(await mediansOf(counters)))),
  );
  const hard = GENERATED_ROWS.filter(({ file }) => HARD_CAS_FILES.includes(file)).map(load);
  const hardTimes = await mediansOf(hard);
  hard.forEach(({ row: { file, verdict } }, i) => {
    const name = file.replace(/^.*\/|\.jsonl$/g, "");
    row(`${name}: ${verdict}`, milliseconds(hardTimes[i] ?? Number.NaN), "porcupine: none in 5 s");
  });
}

/** Prints the figures. */
export async function benchCheckers(): Promise<void> {
  if (hasPublicData("histories/porcupine")) await benchPorcupine();
  if (hasPublicData("histories/generated")) await benchGenerated();
  if (!hasPublicData("histories/porcupine", "histories/generated"))
    process.stdout.write(`  linearizability: ${SKIP_NOTICE}\n`);
}
