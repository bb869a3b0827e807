/** One boot of a participant: it loads the user's functions, and calls them with a timeout. */
import type { PlainJson } from "../checkers/history.ts";
import { nearest } from "../sim/suggest.ts";
import { ScenarioError } from "../run/definition/scenario-error.ts";
import type { Outcome } from "../run/scenario.ts";
import { REFUSED } from "../run/clients/workload.ts";
import { SETUP_US } from "../run/timeline.ts";
import { ERROR_LENGTH_MAX } from "../run/verdict/text-kinds.ts";
import { warn } from "../run/warnings.ts";
import { DefinitionError } from "../runtime/command/errors.ts";
import { THROWN_EXIT_US } from "../sim/crashes.ts";
import { handleOf, offerHandle } from "../sim/handles.ts";
import type { Host } from "../sim/host.ts";
import type { Neighbors, Startable } from "./definition.ts";
import type { Loaded, Loader } from "./programs.ts";

/**
 * The functions of a workload, each with the names of its parameters. A name that ends in "?" is optional. A name that
 * ends in "??" is optional and was added in a later release, so an existing participant may use it, or a similar name,
 * for something else.
 */
export type Signatures = { readonly [name: string]: string };

export type Failure = { readonly type: "fail" | "info"; readonly error: string; readonly isThrown?: true };
/** The outcome of a call. With `hasLateAnswers`, a timeout has `late`, which resolves if the call finishes later. */
export type Answer<T> = { readonly type: "ok"; readonly value: T } | (Failure & { readonly late?: Promise<Answer<T>> });

type Result<T> = Exclude<Awaited<T>, "refused">;

export type Contract<Functions> = {
  readonly workload: string;
  readonly loader: Loader;
  readonly signatures: Signatures;
  readonly timeoutUs: number;
  readonly hasLateAnswers: boolean;
  /** If true, the participant is loaded when its first call arrives, or at the latest before the faults begin. */
  readonly startsOnDemand: boolean;
  /** How often each value has been used, for the method `unique`. The map is shared across boots. */
  readonly attempts: Map<string, number>;
  /** Wraps the participant's functions so that their calls are logged. */
  readonly logged: <T extends object>(functions: T) => T;
  /** An extra validation of the participant's functions. Returns what is wrong, or null. */
  readonly problemWith?: ((functions: Functions) => string | null) | undefined;
};

export class Participant<Functions> {
  readonly host: Host;
  /** Resolves when the participant has started. */
  readonly ready: Promise<Functions>;
  readonly #contract: Contract<Functions>;
  #notReady = "it is still starting";
  #functions: Startable = {};
  #refusal: Loaded["refusal"];
  #demandStart: () => void = () => {};

  constructor(host: Host, neighbors: Neighbors, contract: Contract<Functions>) {
    this.host = host;
    this.#contract = contract;
    handleOf(host).isExpected = true;
    this.ready = new Promise((resolve) =>
      host.spawn("participant", async () => {
        if (contract.startsOnDemand)
          await new Promise<void>((start) => {
            this.#demandStart = start;
            host.timers.after(SETUP_US, start);
          });
        const loaded = await contract.loader.load(host, neighbors);
        if (loaded.problem !== undefined) throw this.mistake(loaded.problem);
        const functions = this.#checked(loaded.functions);
        this.#functions = functions;
        this.#refusal = loaded.refusal;
        if (await this.orRestart("start", () => functions.start?.()))
          resolve(contract.logged(offerHandle(host, functions)));
      }),
    );
  }

  /** True if the participant has the optional function `name`. Always false until the participant has loaded. */
  has(name: keyof Startable): boolean {
    return typeof this.#functions[name] === "function";
  }

  /** Returns a unique value for each attempt of an operation, even across boots: "e7", then "e7-2". */
  unique(value: PlainJson): string {
    const { attempts } = this.#contract;
    const attempt = (attempts.get(`${value}`) ?? 0) + 1;
    attempts.set(`${value}`, attempt);
    return attempt === 1 ? `${value}` : `${value}-${attempt}`;
  }

  /**
   * Runs `task`, and resolves to whether it succeeded. If it throws, the process exits after a delay, as if its main
   * function had failed.
   */
  async orRestart(name: string, task: () => unknown): Promise<boolean> {
    try {
      await task();
      return true;
    } catch (error) {
      this.#notReady = `${name}() threw ${describe(error)}`;
      this.host.log(this.#notReady);
      this.host.timers.after(THROWN_EXIT_US, () => this.host.exit(this.#notReady));
      return false;
    }
  }

  /**
   * Runs `task` on the participant's functions with a timeout. It never rejects: a task that starts and then throws or
   * hangs has an unknown outcome.
   */
  call<T>(task: (functions: Functions) => T, extraUs = 0): Promise<Answer<Result<T>>> {
    const timeoutUs = this.#contract.timeoutUs + extraUs;
    this.#demandStart();
    return new Promise((resolveInTime) => {
      let resolve = resolveInTime;
      let state: "waiting" | "running" | "late" = "waiting";
      const timer = this.host.timers.after(timeoutUs, () => {
        const late = new Promise<Answer<Result<T>>>((resolveLate) => (resolve = resolveLate));
        const error = `no result within ${timeoutUs / 1000} ms`;
        const timeout = { type: "info", error, ...(this.#contract.hasLateAnswers && { late }) } as const;
        resolveInTime(state === "waiting" ? { type: "fail", error: this.#notReady } : timeout);
        state = "late";
      });
      void this.ready.then(async (functions) => {
        if (state === "late") return;
        state = "running";
        try {
          const value = await task(functions);
          const error = this.#refusal?.() ? `${REFUSED}: ${describe(this.#refusal())}` : REFUSED;
          resolve(value === "refused" ? { type: "fail", error } : { type: "ok", value: value as never });
        } catch (error) {
          if (error instanceof ScenarioError) this.host.spawn("mistake", () => Promise.reject(error));
          resolve({ type: "info", error: describe(error), isThrown: true });
        }
        timer.cancel();
      });
    });
  }

  /** Runs a write, and discards its result. */
  async write(task: (functions: Functions) => unknown): Promise<Outcome> {
    return outcomeOf(await this.call(task), () => ({ type: "ok" }));
  }

  /**
   * Runs a read, and converts its result to JSON. A read has no effect, so an unknown outcome is reported as a failure.
   */
  async read(task: (functions: Functions) => unknown, convert: typeof toJson = toJson): Promise<Answer<PlainJson>> {
    const answer = await this.call(async (functions) => {
      const value = await task(functions);
      return value === "refused" ? "refused" : { json: convert(value) };
    });
    return outcomeOf(answer, ({ json }) => ({ type: "ok", value: json }), "fail");
  }

  /**
   * Returns the error for a mistake in the user's functions. If a task throws it, the command ends with exit code 64.
   */
  mistake(what: string): ScenarioError {
    const { workload, loader } = this.#contract;
    const message = `${workload}(): ${loader.name}: ${what}\n${loader.page ?? "docs/simulation/workload-kinds.md"} describes the functions.`;
    return new ScenarioError("participant", null, new DefinitionError(message));
  }

  /**
   * Converts the list, Set or iterator that the function `name` returned to a JSON array. Throws for any other value.
   */
  listOf(name: string, value: unknown): PlainJson[] {
    if (typeof value === "object" && value !== null && Symbol.iterator in value)
      return [...(value as Iterable<unknown>)].map(toJson);
    throw this.mistake(`${name}() must return a list, and returned ${JSON.stringify(toJson(value)).slice(0, 80)}.`);
  }

  #checked(found: unknown): Functions & Startable {
    const { signatures, problemWith } = this.#contract;
    const functions: { readonly [name: string]: unknown } = Object(found);
    const all = Object.entries({ ...signatures, "start?": "", "atRest??": "" }).map(([key, parameters]) => {
      const name = key.replaceAll("?", "");
      return { name, isOptional: name !== key, isLater: key.endsWith("??"), signature: `${name}(${parameters})` };
    });
    const others = Object.keys(functions).filter(
      (key) => typeof functions[key] === "function" && !all.some(({ name }) => name === key),
    );
    for (const { name, isOptional, isLater, signature } of all) {
      if (typeof functions[name] === "function") continue;
      const isRespelt = (key: string): boolean =>
        /^[a-z]/.test(key) && key.replace("_", "").toLowerCase() === name.toLowerCase();
      // Skip names that were added later, since earlier releases accepted similar spellings. The exception is a
      // misspelt atRest, which would silently go unchecked.
      if (isLater && !(name === "atRest" && others.some(isRespelt))) continue;
      if (functions[name] !== undefined) throw this.mistake(`${name} must be a function: ${signature}.`);
      const misnamed = others.find((key) => isRespelt(key) || nearest(key, [name]) !== null);
      const question = `"${misnamed}" is not a known function. Did you mean "${name}"?`;
      if (misnamed !== undefined && (!isOptional || lettersOf(misnamed) === lettersOf(name)))
        throw this.mistake(question);
      // Only warn, because the name may be a different word, such as `restart` or `tokens`. An uncalled `start` is
      // obvious without a warning.
      if (misnamed !== undefined && name !== "start") warn(`${this.#contract.loader.name}: ${question}`);
      const has = others.length === 0 ? "" : ` It has ${others.slice(0, 8).join(", ")}.`;
      if (!isOptional) throw this.mistake(`the function ${signature} is missing.${has}`);
    }
    const problem = problemWith?.(functions as Functions) ?? null;
    if (problem !== null) throw this.mistake(problem);
    return functions as Functions & Startable;
  }
}

/** Returns a key that is equal for words that differ only in case, in the order of letters, or by a doubled letter. */
function lettersOf(word: string): string {
  const letters = word.replace("_", "").toLowerCase();
  return [...letters.replace(/(.)\1/g, "$1")].sort().join("");
}

type Converted<Ok> = Ok | (Failure & { readonly late?: Promise<Converted<Ok>> });

/**
 * Converts the value of a successful call, including a result that arrives after the timeout. `otherwise` replaces the
 * type of a failure.
 */
export function outcomeOf<T, const Ok>(
  answer: Answer<T>,
  convert: (value: T) => Ok,
  otherwise?: "fail",
): Converted<Ok> {
  if (answer.type === "ok") return convert(answer.value);
  const { late: given, ...failure } = answer;
  const late = given?.then((each) => outcomeOf(each, convert, otherwise));
  return { ...failure, type: otherwise ?? answer.type, ...(late && { late }) };
}

/** Returns a JSON copy of `value`. Bytes become text, and undefined becomes null. */
export function toJson(value: unknown): PlainJson {
  // A fast path, because every element of every list that is read passes through here.
  if (typeof value === "string" || (Number.isFinite(value) && value !== 0)) return value as PlainJson;
  if (ArrayBuffer.isView(value)) return new TextDecoder().decode(value as Uint8Array);
  return JSON.parse(JSON.stringify(value, (_, each) => (typeof each === "bigint" ? `${each}` : each)) ?? "null");
}

export function describe(error: unknown): string {
  const { name, message } = Object(error) as Partial<Error>;
  const text = typeof message === "string" ? `${name ?? "Error"}: ${message}` : String(error);
  return text.split("\n")[0]!.slice(0, ERROR_LENGTH_MAX);
}
