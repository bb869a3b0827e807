/** Searches for a request that a route accepts, by varying the account, the resources in the path, and the body. */
import type { PlainJson } from "../../checkers/history.ts";
import type { Step } from "../flows/flow.ts";
import { jsonOrText } from "../flows/session.ts";
import { type Account, leavesOf, type Scheme } from "./accounts.ts";
import { type Outcome, textOf } from "./caller.ts";
import { fieldErrorsIn } from "./field-errors.ts";
import type { Guess } from "./guess.ts";
import type { Field } from "./hints.ts";
import type { Role } from "./order.ts";
import type { FilledPath } from "./pool.ts";
import { REFERRING } from "./values.ts";
import { distinct, plain } from "./words.ts";

/**
 * The sender and path of an attempted request. `token` is a flow reference to the token to send, and `scheme` says how
 * to send it.
 */
export type Target = {
  readonly account: Account | null;
  readonly scheme: Scheme | null;
  readonly token: string | null;
  readonly filled: FilledPath;
};

export type Attempt = { readonly target: Target; readonly step: Step; readonly outcome: Outcome };

export type Task = {
  /** The combinations of account and path to try, the likeliest first. Never empty. */
  readonly targets: readonly Target[];
  /** The guessed request body, which the search corrects. Null for a request without a body. */
  readonly guess: Guess | null;
  /**
   * Fallback body fields, usually from a similar request, for a service that does not reveal which fields it expects.
   */
  readonly otherFields: readonly Field[];
  readonly role: Role;
  /**
   * Signatures of the failures that no variation of the body could fix, so that they are not explored again. The search
   * adds to this set.
   */
  readonly deadEnds: Set<string>;
  /** The body encodings to try. Those after the first are tried only if the service does not parse the body. */
  readonly encodings: readonly Encoding[];
  readonly send: (target: Target, body: PlainJson | undefined, encoding: Encoding) => Promise<Attempt>;
  /** Returns the text that was sent for a template, with placeholders such as `$id` filled in. */
  readonly sentAs: (template: string) => string;
  /** Makes the next attempt use fresh unique values, such as another email address. */
  readonly renew: () => void;
};

export type Encoding = "json" | "form" | "text";

const ATTEMPTS_MAX = 70;
/** Maximum number of attempts that crash the program or get no response. Each costs a restart or a timeout. */
const NO_RESPONSES_MAX = 3;
const RENEWALS_MAX = 2;
/**
 * Matches errors that no change to the request can fix: a table, a server or the handler's implementation is missing.
 */
const UNFIXABLE_ERROR =
  /ERROR (?:42P01|1146)|no such table|ECONNREFUSED|ENOTFOUND|EAI_AGAIN|GuestError|not implemented/i;
const TOO_FEW = /(?:least|than|>=) ?(?:2|two)\b/;
const DENIAL =
  /unauthori[sz]ed|unauthenticated|not authenticated|no auth|authorization (?:token|header)|jwt (?:must|malformed)|no token|access denied|csrf/i;

export function isAccepted({ response, isCrash }: Outcome): boolean {
  return response.status !== null && response.status < 400 && !isCrash && !isSentToLogin(response);
}

/**
 * Returns true if a request was rejected for lack of authentication or permission. Some services report that with 400,
 * 500 or a redirect to the login page.
 */
export function isDenied({ response }: Outcome): boolean {
  if (response.status === null) return false;
  if (response.status === 401 || response.status === 403 || isSentToLogin(response)) return true;
  return response.status >= 400 && DENIAL.test(response.text.slice(0, 300));
}

/** Returns true if a request was rejected because a value that must be unique was already taken. */
export function isConflict({ request, response }: Outcome): boolean {
  if (response.status === null || response.status < 400) return false;
  return (
    response.status === 409 || fieldErrorsIn(response.text, request.path).some(({ verdict }) => verdict === "taken")
  );
}

function isSentToLogin({ status, headers }: Outcome["response"] & { readonly status: number }): boolean {
  return status === 302 && headers.some(([name, value]) => name === "location" && /\/(?:log|sign)-?in\?\w/.test(value));
}

/** Returns the attempt that succeeded, or else the failed attempt that got furthest. */
export function search(task: Task): Promise<Attempt> {
  return new Search(task).run();
}

class Search {
  readonly #task: Task;
  #encoding: Encoding;
  #attempts = 0;
  #noResponses = 0;
  #renewals = 0;
  #hasOtherFields = false;

  constructor(task: Task) {
    this.#task = task;
    this.#encoding = task.encodings[0]!;
  }

  async run(): Promise<Attempt> {
    let best = await this.#overTargets(this.#task.targets);
    for (const encoding of this.#task.encodings.slice(1)) {
      if (this.#isOver(best) || best.outcome.reads.isParsed || isDenied(best.outcome)) break;
      this.#encoding = encoding;
      const other = await this.#corrected(best.target);
      if (isAccepted(other.outcome)) best = other;
      else this.#encoding = this.#task.encodings[0]!;
    }
    while (!this.#isOver(best)) {
      const next = await this.#varied(best);
      if (next === null) break;
      best = next;
    }
    return isAccepted(best.outcome) ? this.#completed(await this.#enriched(best)) : best;
  }

  /**
   * Adds optional fields to an accepted request, as far as it still succeeds. The service's checks often run only if
   * such a field, like a coupon or a limit, is present.
   */
  async #completed(accepted: Attempt): Promise<Attempt> {
    const { guess, role, renew } = this.#task;
    if (guess === null || this.#encoding !== "json" || !["create", "update", "action"].includes(role)) return accepted;
    // When creating an object, send each Boolean field with the default that the response showed. The later search for
    // states tries the opposite value.
    const shown = role === "create" ? leavesOf(jsonOrText(textOf(accepted.outcome.response))) : [];
    const all = guess.absent(accepted.outcome.reads).map((field) => {
      const value = shown.find(({ path }) => plain(path.at(-1) ?? "") === plain(field.path.at(-1)!))?.value;
      return typeof value === "boolean" ? { ...field, hint: { choices: [value] } } : field;
    });
    let best = accepted;
    for (const fields of all.length === 0 ? [] : distinct([all, ...all.map((each) => [each])])) {
      if (this.#attempts >= ATTEMPTS_MAX || this.#noResponses >= NO_RESPONSES_MAX) break;
      const undo = guess.extend(fields);
      renew();
      const isAll = fields.length === all.length;
      const attempt = await (isAll ? this.#corrected(best.target) : this.#send(best.target));
      if (!isAccepted(attempt.outcome)) undo();
      else if (isAll) return attempt;
      else best = attempt;
    }
    return best;
  }

  /**
   * Tries the targets (account and path) in order, and returns the best attempt. After a denial, other credentials are
   * tried. Any other failure shows that the credentials work, so only other paths are tried.
   */
  async #overTargets(targets: readonly Target[]): Promise<Attempt> {
    let best: Attempt | null = null;
    for (let left = targets; left.length > 0; ) {
      const attempt = await this.#corrected(left[0]!);
      const { target, outcome } = attempt;
      if (best === null || rankOf(outcome) > rankOf(best.outcome)) best = attempt;
      if (this.#isOver(attempt)) break;
      const isSameLogin = ({ account, scheme, token }: Target): boolean =>
        account === target.account && scheme === target.scheme && token === target.token;
      left = left.slice(1);
      if (!isDenied(outcome)) left = left.filter(isSameLogin);
    }
    return best!;
  }

  /** Sends the request, and retries with a corrected body as long as the error responses indicate what to change. */
  async #corrected(target: Target): Promise<Attempt> {
    // Remember the failure with the largest body. After a field is dropped, the error only says that it is missing,
    // which is less informative.
    for (let fullest: Attempt | null = null, sizeMax = 0; ; ) {
      const size = this.#task.guess?.size ?? 0;
      const attempt = await this.#send(target);
      const isEmptier = size < sizeMax && attempt.outcome.response.status === fullest?.outcome.response.status;
      if (!isEmptier) [fullest, sizeMax] = [attempt, size];
      if (this.#isOver(attempt)) return attempt;
      if (!this.#learn(attempt.outcome))
        return attempt.outcome.reads.paths.length > fullest!.outcome.reads.paths.length ? attempt : fullest!;
    }
  }

  /** Tries variations of a failed request's body. Returns null if none gets further than the failed request. */
  async #varied(failed: Attempt): Promise<Attempt | null> {
    const { guess } = this.#task;
    const { reads, response } = failed.outcome;
    if (guess === null || (isDenied(failed.outcome) && reads.paths.length === 0) || response.status === null)
      return null;
    if (reads.paths.length === 0 && (reads.isListed || !reads.isParsed) && this.#addOtherFields())
      return this.#corrected(failed.target);
    if (reads.isParsed && reads.paths.length === 0 && !reads.isListed) return null;
    const references = JSON.stringify(guess.body).match(/\{\{.*?\}\}/g) ?? [];
    const isAboutPath =
      response.status === 404 &&
      failed.step.route!.includes(":") &&
      !guess.fields.some(({ path }) => REFERRING.test(path.at(-1) ?? ""));
    const signature = JSON.stringify([
      failed.step.request,
      references,
      response.status,
      reads.paths,
      response.text.replace(/[\da-f-]*\d[\da-f-]*/g, ""),
    ]);
    if (isAboutPath || this.#task.deadEnds.has(signature)) return null;
    this.#task.deadEnds.add(signature);
    for (const _ of guess.variations(reads)) {
      const attempt = await this.#send(failed.target);
      if (isAccepted(attempt.outcome)) this.#task.deadEnds.delete(signature);
      if (this.#isOver(attempt)) return isAccepted(attempt.outcome) ? attempt : null;
      const isFurther = attempt.outcome.reads.paths.length > reads.paths.length;
      if (isFurther) return this.#learn(attempt.outcome) ? this.#corrected(failed.target) : attempt;
    }
    return null;
  }

  /**
   * If the service accepted an empty body, tries to fill the body with fields, because the empty request probably
   * changed nothing.
   */
  async #enriched(accepted: Attempt): Promise<Attempt> {
    const { guess, encodings, renew } = this.#task;
    const { reads } = accepted.outcome;
    if (guess === null || !this.#isBare() || this.#task.role === "sanction" || this.#encoding === "text")
      return accepted;
    if (!reads.isParsed && encodings.includes("text")) this.#encoding = "text";
    else if (!guess.learn(reads, true) && !(reads.isListed && this.#addOtherFields())) return accepted;
    renew();
    let attempt: Attempt | null = await this.#corrected(accepted.target);
    while (attempt !== null && !this.#isOver(attempt)) attempt = await this.#varied(attempt);
    return attempt !== null && isAccepted(attempt.outcome) ? this.#enriched(attempt) : accepted;
  }

  #addOtherFields(): boolean {
    const { guess, otherFields } = this.#task;
    if (this.#hasOtherFields || !this.#isBare()) return false;
    this.#hasOtherFields = true;
    guess!.add(otherFields);
    return !this.#isBare();
  }

  /**
   * Returns true if the body would change nothing: it is empty, or it is an update that only sends the account's own
   * password.
   */
  #isBare(): boolean {
    const { guess, role } = this.#task;
    return (
      guess!.isEmpty ||
      (role === "update" && guess!.size === 1 && guess!.fields.some(({ path }) => path.at(-1) === "password"))
    );
  }

  /** Corrects the guessed body from a failed attempt. Returns true if the next attempt will differ. */
  #learn(outcome: Outcome): boolean {
    const { guess, sentAs, renew } = this.#task;
    const { request, response, reads, log, errors } = outcome;
    if (guess === null || this.#encoding === "text") return false;
    const isError = (response.status ?? 500) >= 500;
    const lines = [...errors, ...(isError ? log.map((line) => line.replace(/^[^:]*: /, "")) : [])];
    const all = fieldErrorsIn(response.status === null ? "" : response.text, request.path, lines);
    const isRefusal = isDenied(outcome) || response.status === 404;
    const fieldErrors = isRefusal
      ? all.filter(({ path, verdict }) => reads.isListed && path.length > 0 && verdict === "missing")
      : all;
    // Add only required fields to a request such as a ban. An optional field may widen the ban to the sender's own
    // account.
    if (this.#task.role === "sanction" && !fieldErrors.some(({ verdict }) => verdict === "missing")) return false;
    if (isError) renew(); // the failed request may already have stored its unique values
    if (fieldErrors.some(({ verdict }) => verdict === "taken") && !guess.isEmpty && this.#renewals++ < RENEWALS_MAX) {
      const before = JSON.stringify(guess.body);
      renew();
      if (JSON.stringify(guess.body) !== before) return true;
    }
    if (!isRefusal && guess.wrap(reads)) return true;
    const hasNewFields = reads.paths.some((path) => !guess.has(path));
    // While fields that the service tried to read are missing, other errors may only be a consequence. Use only errors
    // that name a field, and TypeErrors.
    const isCorrected = guess.correct(
      hasNewFields ? fieldErrors.filter(({ path, message }) => path.length > 0 || /Cannot/.test(message)) : fieldErrors,
      reads,
      sentAs,
    );
    return guess.learn(reads) || isCorrected;
  }

  async #send(target: Target): Promise<Attempt> {
    const { guess, send } = this.#task;
    const body = this.#encoding === "text" ? "$id" : guess?.body;
    // Try the body with two items per array before the body with one, because a request may succeed only once.
    const paired = this.#encoding === "text" ? body : guess?.paired;
    let attempt = await send(target, paired, this.#encoding);
    if (JSON.stringify(paired) !== JSON.stringify(body) && !isAccepted(attempt.outcome)) {
      const single = await send(target, body, this.#encoding);
      if (isAccepted(single.outcome) || !TOO_FEW.test(textOf(single.outcome.response))) attempt = single;
    }
    this.#attempts++;
    if (attempt.outcome.response.status === null || attempt.outcome.isCrash) this.#noResponses++;
    return attempt;
  }

  #isOver({ outcome }: Attempt): boolean {
    const isUnfixable =
      [405, 426, 429, 501].includes(outcome.response.status ?? 0) ||
      ((outcome.response.status ?? 500) >= 500 &&
        UNFIXABLE_ERROR.test([...outcome.errors, ...outcome.log, textOf(outcome.response)].join()));
    return (
      isAccepted(outcome) || isUnfixable || this.#attempts >= ATTEMPTS_MAX || this.#noResponses >= NO_RESPONSES_MAX
    );
  }
}

/** Ranks how far a request got: 0 unauthenticated, 1 forbidden, 2 not found, 3 another failure, 4 accepted. */
function rankOf(outcome: Outcome): number {
  if (isAccepted(outcome)) return 4;
  if (isDenied(outcome)) return outcome.response.status === 403 ? 1 : 0;
  return outcome.response.status === 404 ? 2 : 3;
}
