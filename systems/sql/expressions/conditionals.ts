/** The expressions that evaluate only some of their operands: AND, OR, CASE and COALESCE. */
import { TYPES, type Value } from "../types/index.ts";
import { required, unify } from "./coerce.ts";
import { computed, constant, type Evaluate, type Expression, expressionOf, type Frame, folded } from "./expression.ts";

/**
 * Builds an evaluator that evaluates `operands` in order until `isDecisive` accepts a value. It then calls `finish`
 * with that value, its index, and whether an earlier value was null. If no value is decisive, the index is the number
 * of operands.
 */
function search(
  operands: readonly Expression[],
  isDecisive: (value: Value) => boolean,
  finish: (index: number, value: Value, sawNull: boolean, frame: Frame) => Value | Promise<Value>,
): Evaluate {
  const from = (frame: Frame, start: number, hadNull: boolean): Value | Promise<Value> => {
    let sawNull = hadNull;
    for (let index = start; index < operands.length; index++) {
      const value = operands[index]!.evaluate(frame);
      if (value instanceof Promise)
        return value.then((ready) =>
          isDecisive(ready) ? finish(index, ready, sawNull, frame) : from(frame, index + 1, sawNull || ready === null),
        );
      if (isDecisive(value)) return finish(index, value, sawNull, frame);
      sawNull ||= value === null;
    }
    return finish(operands.length, null, sawNull, frame);
  };
  return (frame) => from(frame, 0, false);
}

/**
 * Constant folding for a short-circuit expression. It keeps a folding error only if it comes from an operand in
 * `reachable`. If `decided` is a constant and there is no such error, the result is that constant.
 */
function pruned(expression: Expression, reachable: readonly Expression[], decided?: Expression): Expression {
  const failure = reachable.find((operand) => operand.failure !== undefined)?.failure;
  if (decided?.constant === undefined || failure !== undefined) return { ...expression, failure };
  return { ...expression, failure, constant: decided.constant, evaluate: decided.evaluate };
}

export function junction(label: "AND" | "OR", parts: readonly Expression[]): Expression {
  const operands = parts.map((part) => required(part, TYPES.bool, label));
  if (operands.length === 1) return operands[0]!;
  const decisive = label === "OR";
  const evaluate = search(
    operands,
    (value) => value === decisive,
    (_index, value, sawNull) => value ?? (sawNull ? null : !decisive),
  );
  const expression = folded({ type: TYPES.bool, label, operands, evaluate });
  const last = operands.findIndex((operand) => operand.constant === decisive);
  return last < 0 ? expression : pruned(expression, operands.slice(0, last), operands[last]);
}

export function negation(operand: Expression): Expression {
  const operands = [required(operand, TYPES.bool, "NOT")];
  return computed({ type: TYPES.bool, label: "NOT", operands }, ([value]) => (value === null ? null : !value));
}

/** Splits a condition into the parts that are joined by AND. */
export function conjunctsOf(condition: Expression): Expression[] {
  const isSplit = condition.label === "AND" && condition.constant === undefined;
  return isSplit ? condition.operands.flatMap(conjunctsOf) : [condition];
}

export function coalesce(parts: readonly Expression[]): Expression {
  const { type, modifier, operands } = unify("COALESCE", parts);
  const evaluate = search(
    operands,
    (value) => value !== null,
    (_index, value) => value,
  );
  const expression = folded({ type, modifier, label: "COALESCE", operands, evaluate });
  const last = operands.findIndex((operand) => (operand.constant ?? null) !== null);
  if (last < 0) return expression;
  return pruned(
    expression,
    operands.slice(0, last),
    operands.find((operand) => operand.constant !== null),
  );
}

/** Builds a CASE expression. To choose the result type, it considers the ELSE branch first, as Postgres does. */
export function choice(
  tests: readonly Expression[],
  results: readonly Expression[],
  otherwise?: Expression,
): Expression {
  const { type, modifier, operands } = unify("CASE", [otherwise ?? constant(TYPES.unknown, null), ...results]);
  const branches = [...operands.slice(1), operands[0]!];
  const evaluate = search(
    tests,
    (value) => value === true,
    (index, _value, _sawNull, frame) => branches[index]!.evaluate(frame),
  );
  const expression = expressionOf({ type, modifier, label: "CASE", operands: [...tests, ...branches], evaluate });
  const reachable: Expression[] = [];
  for (const [index, branch] of branches.entries()) {
    const test = tests[index];
    if (test === undefined || test.constant === true)
      return pruned(expression, [...reachable, branch], reachable.length === 0 ? branch : undefined);
    if (test.constant === undefined) reachable.push(test, branch);
  }
  return expression;
}

/**
 * Returns the expression that `build` makes from `subject`, arranged so that `subject` is evaluated only once, however
 * often `build` uses it.
 */
export function sharing(subject: Expression, build: (subject: Expression) => Expression): Expression {
  if (subject.operands.length === 0 || subject.constant !== undefined) return build(subject);
  const { type, modifier } = subject;
  const body = build(expressionOf({ type, modifier, label: "subject", evaluate: (frame) => frame.subject! }));
  const finish = (frame: Frame, value: Value) => body.evaluate({ ...frame, subject: value });
  return expressionOf({
    type: body.type,
    modifier: body.modifier,
    label: "sharing",
    operands: [subject, body],
    evaluate(frame) {
      const value = subject.evaluate(frame);
      return value instanceof Promise ? value.then((ready) => finish(frame, ready)) : finish(frame, value);
    },
  });
}
