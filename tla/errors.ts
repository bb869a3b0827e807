/**
 * Errors of the TLA+ engine. They share one class, so that callers can distinguish an error in the specification from a
 * bug in the engine.
 *
 * A TlaError is always the user's: the specification cannot be read, or its evaluation fails. It carries the source
 * location and the operator calls that led there. Any other exception is a bug in the engine.
 */

/** A range in a module's text. Lines and columns start at 1, and the end is inclusive. */
export type Span = {
  readonly module: string;
  readonly line: number;
  readonly column: number;
  readonly endLine: number;
  readonly endColumn: number;
};

/**
 * The category of a TlaError. `syntax`: a parse error; `resolve`: a wrong name or arity; `config`: an invalid
 * configuration; `evaluation`: a runtime error.
 */
export type TlaErrorKind = "syntax" | "resolve" | "config" | "evaluation";

/** An operator that was being evaluated when the error occurred, and where it was called. */
export type Call = { readonly name: string; readonly span: Span; readonly times: number };

const CALLS_MAX = 12;

export class TlaError extends Error {
  readonly kind: TlaErrorKind;
  span: Span | undefined;
  readonly calls: Call[] = [];
  /** True for a failed Assert, after which a check can continue. */
  isAssertion: boolean = false;

  constructor(kind: TlaErrorKind, message: string, span?: Span) {
    super(message);
    this.name = "TlaError";
    this.kind = kind;
    this.span = span;
  }

  /** Adds an operator call to the error's TLA+ call stack, which is built innermost first. */
  passed(name: string, span: Span): void {
    const last = this.calls.at(-1);
    if (last !== undefined && last.name === name && last.span === span)
      this.calls[this.calls.length - 1] = { ...last, times: last.times + 1 };
    else if (this.calls.length < CALLS_MAX) this.calls.push({ name, span, times: 1 });
  }
}

/** Formats a location for messages: `line 3, column 5 of module M`, or `… of M.cfg` in a configuration. */
export function describeSpan(span: Span): string {
  const what = span.module.includes(".") ? span.module : `module ${span.module}`;
  return `line ${span.line}, column ${span.column} of ${what}`;
}

/** Formats a range as TLC does in counterexamples. */
export function describeRange(span: Span): string {
  return `line ${span.line}, col ${span.column} to line ${span.endLine}, col ${span.endColumn} of module ${span.module}`;
}

/** Formats the message, its location and the TLA+ call stack. */
export function describeError(error: TlaError): string {
  const lines = [error.span === undefined ? error.message : `${describeSpan(error.span)}: ${error.message}`];
  for (const { name, span, times } of error.calls)
    lines.push(`  in ${name}, called at ${describeSpan(span)}${times > 1 ? `, ${times} times` : ""}`);
  return lines.join("\n");
}

/** Throws an evaluation error at a source location. */
export function failAt(span: Span, message: string): never {
  throw new TlaError("evaluation", message, span);
}

/** Throws an evaluation error without a source location. The enclosing expression adds its own. */
export function fail(message: string): never {
  throw new TlaError("evaluation", message);
}

/**
 * Returns the error to rethrow from an operator call. A TlaError gains the call in its stack. A JavaScript stack
 * overflow, which means endless recursion in the specification, becomes a TlaError at this call.
 */
export function throughCall(error: unknown, name: string, span: Span): unknown {
  if (error instanceof TlaError) error.passed(name, span);
  else if (isStackOverflow(error)) return new TlaError("evaluation", RECURSES_TOO_DEEP, span);
  return error;
}

export function isStackOverflow(error: unknown): boolean {
  return error instanceof RangeError && error.message.includes("call stack");
}

export const RECURSES_TOO_DEEP = "the evaluation recurses too deep (does a recursive definition lack a base case?)";
