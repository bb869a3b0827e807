/** The steps that a script has taken, and its verdict. A step's `site` is an error that has the stack of its call. */
import type { AssertionError } from "node:assert";
import { readFileSync } from "node:fs";
import { inspect, stripVTControlCharacters } from "node:util";
import type { Verdict } from "../../checkers/verdict.ts";
import { runAs } from "../../runtime/guards/guards.ts";
import { behavioursOn } from "../../sim/behaviours.ts";
import { callersOf, ownFramesOf, placeOf } from "../place.ts";
import type { Run } from "../run.ts";
import { SCRIPT_PROPERTY, SCRIPT_RECORD } from "./records.ts";
import { statementAt } from "./statements.ts";

/** `waits` has the stack of each place that has waited for the step. */
type Step = { readonly text: string; readonly site: Error; waits?: Error[]; isPending: boolean; isSleep?: boolean };
/** `why` adds to the message of a timeout. The trace has the result of a call. */
type Waiting = {
  readonly withinUs?: number | undefined;
  readonly why?: () => string;
  readonly isCall?: boolean;
  readonly isSleep?: boolean;
};

const STEPS_MAX = 100_000;
const STEPS_SHOWN = 5;
const CODE_LENGTH_MAX = 100;
/** Tells apart the calls that one statement awaits together. */
const BRANCH = /(?<=^\s+at async Promise\.all) \(index \d+\)/gm;
const RACE = /^\s+at (Function|Promise)\.(race|any) \(<anonymous>/m;

export class Steps {
  readonly all: Step[] = [];
  verdict: Verdict | null = null;
  /** The script has looked at a host or a message, so it may have checked something. */
  hasObserved = false;
  /** When a step last began or ended. */
  activeUs = 0;
  /** Real work for which the world has paused. */
  loading: (() => Promise<void>) | null = null;
  /** The errors with which steps have rejected. */
  readonly rejections: Map<unknown, Step> = new Map();
  readonly #run: Run;

  constructor(run: Run) {
    this.#run = run;
  }

  note(text: string): Step {
    if (this.verdict !== null) throw new Error(`the step "${text}" came after the script's end: an await is missing`);
    if (this.all.length === STEPS_MAX) this.refuse(`the script took ${STEPS_MAX} steps: look for an endless loop`);
    const { world } = this.#run.control;
    const step = { text, site: new Error(), isPending: false };
    this.all.push(step);
    this.activeUs = world.nowUs;
    if (world.isTracing) world.trace(SCRIPT_RECORD, null, { text, line: lineOf(step.site) });
    return step;
  }

  /** A step that takes time. It settles in an event of its own, so that the script never goes on inside a host. */
  wait<R>(text: string, work: () => Promise<R>, { withinUs, why, isCall, isSleep = false }: Waiting): Promise<R> {
    const { control, scenario } = this.#run;
    const limitUs = withinUs ?? scenario.script!.withinUs;
    const [waits, startUs]: [Error[], number] = [[], control.nowUs];
    const step: Step = Object.assign(this.note(text), { waits, isPending: true, isSleep });
    const expire = (): void => {
      if (this.activeUs > startUs && this.isInRace(step)) step.isPending = false;
      else this.fail(`"${text}" did not end within ${limitUs / 1000} ms (withinUs)${why?.() ?? ""}`, step);
    };
    const deadline = control.after(limitUs + 1, expire);
    const result = work().finally(async () => {
      deadline.cancel();
      await this.sleep(0);
      step.isPending = false;
      this.activeUs = control.nowUs;
    });
    const report = (verb: string, value: unknown): void => {
      if (!isCall || !control.world.isTracing) return;
      const shown = value instanceof Error ? String(value) : inspect(value, { customInspect: false });
      const ending = `${text} ${verb} ${shown.replace(/\s+/g, " ").replace(/(?<=^.{100}).+/, "…")}`;
      control.world.trace(SCRIPT_RECORD, null, { text: ending, line: lineOf(step.site), isResult: true });
    };
    result.then(
      (value) => report("returns", value),
      (error: unknown) => {
        this.rejections.set(error, step);
        report("throws", error);
      },
    );
    return watched(result, waits, behavioursOn(control.world).scriptsMayRace);
  }

  /** Whether the step, or another one of its statement, was given to `Promise.race` or `any`. It then need not end. */
  isInRace(step: Step): boolean {
    const isRaced = ({ waits = [] }: Step): boolean => waits.some(({ stack }) => RACE.test(stack ?? ""));
    const statementOf = ({ site }: Step): string => ownFramesOf(site).slice(-1).map(statementAt).join();
    const hasRival = (own: string): boolean =>
      own !== "" && this.all.some((it) => isRaced(it) && statementOf(it) === own);
    const { scriptsMayRace } = behavioursOn(this.#run.control.world);
    return scriptsMayRace && runAs(null, () => isRaced(step) || hasRival(statementOf(step)));
  }

  sleep(delayUs: number): Promise<void> {
    return new Promise((resolve) => this.#run.control.after(delayUs, resolve));
  }

  /** Fails the run before it throws, so that `assert.rejects` cannot take a mistake for the expected error. */
  refuse(message: string): never {
    this.fail(message, { site: new Error() });
    throw new Error(message);
  }

  fail(error: unknown, step: Pick<Step, "site"> | undefined = this.rejections.get(error)): void {
    if (this.verdict !== null) return;
    const { world } = this.#run.control;
    // An error from deep in the system is reported at the step that led to it.
    const own = lineOf(error);
    const called = lineOf(step?.site);
    const line = called === undefined || fileOf(own) === fileOf(called) ? own : called;
    const [message = "", ...details] = messageOf(error).split("\n").filter(Boolean);
    // Its await may be missing, or may come later.
    const open = this.all.find((each) => each.waits?.length === 0 && each.isPending && each !== step);
    const texts = this.all.map(({ text }) => text).filter((text, i, all) => text !== all[i - 1]);
    const earlier = texts.length > STEPS_SHOWN ? [`${texts.length - STEPS_SHOWN} earlier`] : [];
    const site = line === own ? error : step?.site;
    const callers = site instanceof Error ? runAs(null, () => callersOf(site)) : [];
    const { cause } = Object(error) as Error;
    const place = line ?? "the script";
    const lines = [
      `${place}: ${message}`,
      ...details,
      ...(cause === undefined ? [] : [`cause: ${messageOf(cause)}`]),
      ...(callers.length === 0 ? [] : [`called from ${callers.join(", ")}`]),
      ...(open ? [`"${open.text}" (${lineOf(open.site)}) was still running.`] : []),
      `steps: ${[...earlier, ...texts.slice(-STEPS_SHOWN)].join("; ") || "none"}`,
    ];
    const sort = error instanceof Error ? error.name : "failed step";
    const path = runAs(null, () => pathTo(error, step?.site) || pathTo(null, this.all.at(-1)?.site));
    const kinds = path === "" ? [] : [sort === "AssertionError" ? `at ${path}` : `${sort} at ${path}`];
    const [formerKind = ""] = codeAt(line).map((code) => (sort === "AssertionError" ? code : `${sort} in ${code}`));
    const evidence = { property: SCRIPT_PROPERTY, lines, proof: [], timeUs: world.nowUs, kinds, formerKind, place };
    this.verdict = { kind: "invalid", checker: SCRIPT_PROPERTY, operations: 1, evidence };
    world.trace(SCRIPT_RECORD, null, { text: "fails", line, isFailure: true });
    this.#run.stopEarly();
  }
}

/** `await` calls no method of a native promise, so only another object can tell whether it was awaited, and where. */
function watched<R>(promise: Promise<R>, waits: Error[], followsChains: boolean): Promise<R> {
  return new Proxy(promise, {
    get(target, key) {
      if (key !== "then" && key !== "catch" && key !== "finally") return Reflect.get(target, key);
      waits.push(new Error());
      const chain = target[key].bind(target) as (...handlers: unknown[]) => Promise<unknown>;
      return followsChains ? (...handlers: unknown[]) => watched(chain(...handlers), waits, true) : chain;
    },
  });
}

/** Node's own message takes several lines for a short difference, and may quote the wrong line of a compiled file. */
function messageOf(error: unknown): string {
  const { generatedMessage, operator, expected, actual } = Object(error) as AssertionError;
  const shown = (value: unknown): string => inspect(value, { breakLength: Infinity, depth: null });
  const brief = `expected ${shown(expected)}, found ${shown(actual)}`;
  const isBrief = generatedMessage && /^(==|strictEqual|deep)/.test(operator) && brief.length <= CODE_LENGTH_MAX;
  return isBrief ? brief : stripVTControlCharacters(String(error));
}

export function lineOf(error: unknown): string | undefined {
  return error instanceof Error ? runAs(null, () => placeOf(error))?.replace(/:\d+$/, "") : undefined;
}

function fileOf(line = ""): string {
  return line.replace(/:\d+$/, "");
}

/** The kind of a failure: the script's statement, and those of its helpers. Messages repeat, and line numbers change. */
function pathTo(error: unknown, site: Error | undefined): string {
  const callers = ownFramesOf(site);
  const own = ownFramesOf(error).filter(({ file }) => site === undefined || callers.some((it) => it.file === file));
  const path = [...new Set([...own, ...callers].reverse().map(statementAt))].filter(Boolean).join(" > ");
  const branches = `${Object(site ?? error).stack}`.match(BRANCH) ?? [];
  return path && path + branches.join("");
}

/** The kind that 0.6.0 gave a failure. */
function codeAt(line = ""): string[] {
  try {
    const lines = runAs(null, () => readFileSync(fileOf(line), "utf8")).split("\n");
    return [lines[Number(line.split(":").at(-1)) - 1]!.replace(/^\s+|[;\s]+$/g, "").slice(0, CODE_LENGTH_MAX)];
  } catch {
    // Without its source, all failures of a script are of one kind.
    return [];
  }
}
