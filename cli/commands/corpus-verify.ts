/** `seedbed corpus verify`: checks that each entry of the corpus still finds its bug. */
import { type Verification, verifyEntries } from "../../campaign/bugs/verify-corpus.ts";
import { entriesNamed, fullId, type ListedEntry, listCorpus } from "../../campaign/corpus/edit.ts";
import { shortId } from "../../campaign/corpus/file.ts";
import { EXIT, worstExit } from "../../runtime/command/errors.ts";
import { integerOf, millisecondsOf } from "../../runtime/command/values.ts";
import { shellPath } from "../../runtime/text/shell.ts";
import { abortOnSignals } from "../abort-on-signals.ts";
import { workerCount } from "../arguments.ts";
import { withProgress } from "../report/progress.ts";
import { counted } from "../report/style.ts";
import { makeTerminal } from "../terminal.ts";

export type VerifyArguments = {
  readonly ids: readonly string[];
  readonly renew: boolean;
  readonly seeds?: string | undefined;
  readonly timeLimit?: string | undefined;
  readonly workers?: string | undefined;
  readonly color?: boolean | undefined;
};

type Command = (words: string) => string;

const OTHERS_SHOWN_MAX = 3;
const FAILING_RUNS = { full: "the full run fails", shrunk: "the shrunk run fails", both: "both runs fail" };
const FINDERS = {
  entry: "the entry fails with another kind",
  variation: "only a variation finds the bug",
  seed: "only a fresh seed finds the bug",
};

export async function corpusVerifyCommand(args: VerifyArguments): Promise<number> {
  const terminal = makeTerminal(args);
  const limits = {
    seedsMax: integerOf("--seeds", args.seeds ?? "1000", 0),
    timeLimitMs: millisecondsOf("--time-limit", args.timeLimit ?? "2m"),
    workers: workerCount(args.workers),
  };
  const chosen = args.ids.length === 0 ? listCorpus() : entriesNamed(args.ids);
  // Remove duplicate entries, which a merge of two git branches can leave.
  const entries = [...new Map(chosen.map((entry) => [fullId(entry), entry])).values()];
  const patched = entries.filter(({ repro }) => repro.kept?.bug !== undefined && repro.kept.known === undefined);
  const results: Verification[] = [];
  const notices = new Set<string>();
  const interrupt = new AbortController();
  await withProgress(terminal, (show, clear) =>
    verifyEntries(patched, {
      ...limits,
      isRenewing: args.renew,
      signal: interrupt.signal,
      onStart: (entry) => show(`verifying ${nameOf(entry)}, entry ${results.length + 1} of ${patched.length}`),
      onNotice: (message) => {
        clear();
        if (!notices.has(message)) terminal.err(`${message}\n`);
        notices.add(message);
      },
      onResult: (result) => {
        clear();
        results.push(result);
        const [first, ...rest] = linesOf(result, terminal.command);
        terminal.out(`${result.status}: ${nameOf(result.entry)}: ${[first, ...rest].join("\n  ")}\n`);
      },
    }),
  ).finally(abortOnSignals(interrupt));
  const others = entries.filter((entry) => !patched.includes(entry));
  const lacking = others.filter(({ repro }) => repro.kept?.known === undefined);
  for (const entry of lacking)
    terminal.out(`no patch: ${nameOf(entry)}: ${terminal.command(`keep ${shortId(entry.corpusId)} --bug FILE`)}\n`);
  const statuses = results.map(({ status }) => status);
  const counts = [
    ...[...new Set(statuses)].map((status) => `${statuses.filter((each) => each === status).length} ${status}`),
    ...(lacking.length === 0 ? [] : [`${lacking.length} without a patch`]),
    ...(others.length === lacking.length ? [] : [`${others.length - lacking.length} known and not fixed yet`]),
    ...(interrupt.signal.aborted ? ["interrupted"] : patched.length === 0 ? ["nothing to verify"] : []),
  ];
  terminal.out(`${counted(entries.length, "entry", "entries")}: ${counts.join(", ")}\n`);
  if (interrupt.signal.aborted) return EXIT.interrupted;
  return patched.length === 0 ? EXIT.nothingMatched : worstExit(results.map(exitOf));
}

function nameOf({ corpusId, repro }: ListedEntry): string {
  return `${shortId(corpusId)} of ${repro.scenario}`;
}

function exitOf(result: Verification): number {
  if (result.status === "failing") return EXIT.failed;
  const isCaught = result.status === "moved" ? result.isCaught : ["live", "renewed"].includes(result.status);
  return isCaught ? EXIT.held : EXIT.unknown;
}

/** Returns what the verification of an entry has found, followed by the next step if there is one. */
function linesOf(result: Verification, command: Command): string[] {
  const id = shortId(result.entry.corpusId);
  const patch = shellPath(result.patch);
  const remove = `If the bug's code is gone: ${command(`corpus remove ${id}`)}`;
  switch (result.status) {
    case "live":
      return [`${FAILING_RUNS[result.runs]} with ${patch} (${result.kind})`];
    case "renewed":
      return [`is now ${shortId(result.corpusId)}, a new run that fails with ${patch} (${result.kind})`];
    case "moved":
      return [
        `with ${patch}, ${FINDERS[result.by]} (${result.kind})${result.isCaught ? "" : ", so a campaign may miss it"}`,
        `To store that run: ${command(`corpus verify ${id} --renew`)}`,
      ];
    case "failing":
      return [
        `also fails without ${patch} (${result.kind})`,
        "Fix that failure, which a campaign shows, and verify again.",
      ];
    case "dead": {
      const none = `none of ${counted(result.runs, "run")} with ${patch} finds the bug`;
      const others = result.others.slice(0, OTHERS_SHOWN_MAX).map((other) => `Instead: ${other}`);
      const longer = `To search for longer: ${command(`corpus verify ${id} --renew --seeds 100000 --time-limit 30m`)}`;
      if (result.isCut) return [`${none}, but the time limit cut the search short`, ...others, longer];
      return [
        none,
        ...others,
        "Check that the patch still brings the bug back, and that the scenario loads its files and reaches its code.",
        longer,
        remove,
      ];
    }
    case "stale":
      return [
        `${patch} ${result.reason}`,
        `Edit the patch, or store a new one: ${command(`keep ${id} --bug FILE`)}`,
        remove,
      ];
    case "unusable":
      return [
        result.reason,
        `Correct the entry in ${result.entry.where}, or remove it: ${command(`corpus remove ${id}`)}`,
      ];
  }
}
