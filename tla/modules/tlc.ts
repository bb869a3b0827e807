/**
 * The built-in modules TLC, TLCExt, Json and IOUtils, whose operators access the checker's state, files and the
 * environment.
 */
import { fail, TlaError } from "../errors.ts";
import type { Machine } from "../eval/machine.ts";
import type { Node } from "../syntax/ast.ts";
import { showValue } from "../values/print.ts";
import type { Value } from "../values/types.ts";
import { enumerate, unite, visit } from "../values/lazy.ts";
import { collectionNatives } from "./collections.ts";
import { BIJECTION, mappings } from "./mappings.ts";
import { randomElement } from "./random.ts";
import {
  asFunction,
  asNumber,
  asOperator,
  asString,
  type BuiltinModule,
  impure,
  integer,
  type Native,
  pure,
} from "./native.ts";

/** `Permutations(S)` is enumerated at once if S has at most this many elements, and otherwise stays a lazy set. */
const PERMUTED_EAGERLY_MAX = 10;

function permutations(m: Machine, set: Value): Value {
  const domain = enumerate(m.u, set);
  const lazy = mappings(m, BIJECTION, domain, domain);
  if (domain.elements.length > PERMUTED_EAGERLY_MAX) return lazy;
  const all: Value[] = [];
  visit(m.u, lazy, (permutation) => {
    all.push(permutation);
    return false;
  });
  return m.u.sortedSet(all);
}

function overlay(m: Machine, left: Value, right: Value): Value {
  const first = asFunction(m, left, "@@");
  const second = asFunction(m, right, "@@");
  const domain = enumerate(m.u, unite(m.u, first.domain, second.domain));
  let i = 0;
  let j = 0;
  const values = domain.elements.map((argument) => {
    const other = second.domain.elements[j] === argument ? second.values[j++] : undefined;
    return first.domain.elements[i] === argument ? first.values[i++]! : other!;
  });
  return m.u.fcn(domain, values);
}

/**
 * The string keys that TLCGet supports, with their implementations. Any other literal key is rejected before
 * evaluation.
 */
const named: Readonly<Record<string, (m: Machine) => Value>> = {
  // Under a prime (`current` is `next`), the level is that of the next state.
  level: (m) => (m.level > 0 && m.current === m.next ? m.level + 1 : m.level),
  distinct: (m) => m.figures().distinct,
  generated: (m) => m.figures().generated,
  queue: (m) => m.figures().queue,
  diameter: (m) => m.figures().diameter,
  duration: (m) => seconds(m) ?? fail('TLCGet("duration"): no clock is at hand'),
  stats: (m) => {
    const { distinct, generated, queue, diameter } = m.figures();
    const duration = seconds(m);
    return m.u.record({ distinct, generated, queue, diameter, ...(duration === undefined ? {} : { duration }) });
  },
  config: (m) => m.u.record({ mode: m.u.string(m.mode), worker: 1, deadlock: m.isDeadlockChecked }),
  // Maps each register to a tuple of its values in all workers. This engine has one worker.
  all: (m) => m.u.fcnOf([...m.registers].map(([key, value]) => [key, m.u.tuple([value])] as const)),
  // TLC's switch for action composition (`\cdot`), which is always enabled in this engine.
  "-Dtlc2.tool.impl.Tool.cdot": (m) => m.u.string("true"),
};

function seconds(m: Machine): number | undefined {
  return m.surroundings.secondsElapsed?.();
}

function get(m: Machine, key: Value): Value {
  if (typeof key === "number") return m.registers.get(key) ?? fail(`TLCGet(${key}) before any TLCSet(${key}, ...)`);
  const name = asString(key, "TLCGet");
  return Object.hasOwn(named, name) ? named[name]!(m) : fail(noFigure(name));
}

function noFigure(name: string): string {
  return `TLCGet(${JSON.stringify(name)}): this key is not supported (the keys are ${Object.keys(named).slice(0, -1).join(", ")})`;
}

/** Rejects an unsupported string literal as the key of TLCGet at compile time. */
function demandFigure(args: readonly Node[]): void {
  const [key] = args;
  if (key?.kind === "string" && !Object.hasOwn(named, key.value))
    throw new TlaError("resolve", noFigure(key.value), key.span);
}

/** Implements TLCExt!Trace: the sequence of states up to the current one, as records. */
function behaviour(m: Machine): Value {
  const states = m.trace?.() ?? fail("Trace is available only while a behaviour is being checked");
  const { names } = m;
  return m.u.tuple(
    states.map((state) => {
      if (state.some((value) => value === undefined))
        return fail("Trace has no value while a state is being generated");
      return m.u.fcnOf(names.map((name, i) => [m.u.string(name), state[i]!] as const));
    }),
  );
}

function assertEqual(m: Machine, a: Value, b: Value): Value {
  if (m.u.equal(a, b)) return true;
  m.surroundings.print('"Assertion failed"');
  print(m, a);
  print(m, b);
  return false;
}

function getAndSet(m: Machine, args: readonly Value[]): Value {
  const key = asNumber(args[0], "TLCGetAndSet");
  const old = m.registers.get(key) ?? m.u.normalise(args[3]!);
  m.registers.set(key, m.u.normalise(asOperator(args[1], "TLCGetAndSet").apply([old, args[2]!])));
  return old;
}

function set(m: Machine, key: Value, value: Value): Value {
  if (typeof key === "number") m.registers.set(key, m.u.normalise(value));
  else if (asString(key, "TLCSet") === "exit") m.isExitRequested ||= value === true;
  else return fail(`TLCSet(${showValue(key)}, ...): only numbers and "exit" can be set`);
  return true;
}

function assert(condition: Value, message: Value): Value {
  if (condition === true) return true;
  const error = new TlaError("evaluation", `Assert failed: ${textOf(message)}`);
  error.isAssertion = true;
  throw error;
}

/** Formats a value as text. A string is returned without quotes, unless it is nested in another value. */
function textOf(value: Value): string {
  return typeof value === "object" && value.kind === "string" ? value.text : showValue(value);
}

/** Converts a TLA+ value to JSON data. Sequences and sets become arrays, and other functions become objects. */
export function toJson(m: Machine, value: Value): unknown {
  const normal = m.u.normalise(value);
  if (typeof normal !== "object") return normal;
  if (normal.kind === "string" || normal.kind === "model") return normal.text;
  if (normal.kind === "set") return normal.elements.map((element) => toJson(m, element));
  if (normal.kind !== "fcn") return fail(`${showValue(normal)} cannot be written as JSON`);
  if (normal.isTuple) return normal.values.map((item) => toJson(m, item));
  return Object.fromEntries(normal.domain.elements.map((name, i) => [textOf(name), toJson(m, normal.values[i]!)]));
}

export function fromJson(m: Machine, data: unknown): Value {
  if (typeof data === "boolean" || typeof data === "string") return typeof data === "string" ? m.u.string(data) : data;
  if (typeof data === "number")
    // Truncate a fractional number, as TLC does.
    return Math.abs(data) <= Number.MAX_SAFE_INTEGER
      ? Math.trunc(data) + 0
      : fail(`the JSON number ${data} is too large`);
  if (Array.isArray(data)) return m.u.tuple(data.map((item) => fromJson(m, item)));
  if (typeof data !== "object" || data === null) return fail("JSON null has no TLA+ value");
  return m.u.fcnOf(Object.entries(data).map(([name, item]) => [m.u.string(name), fromJson(m, item)] as const));
}

function readJson(m: Machine, name: Value, lines: boolean): Value {
  const path = asString(name, "JsonDeserialize");
  const text = m.surroundings.readText(path);
  const reject = m.surroundings.rejectFile ?? fail;
  if (text === undefined) return reject(`the file ${JSON.stringify(path)} cannot be read`);
  const parse = (json: string, place: string): Value => {
    try {
      return fromJson(m, JSON.parse(json));
    } catch (error) {
      if (error instanceof SyntaxError) return reject(`${place} is not JSON: ${error.message}`);
      if (error instanceof TlaError) return reject(`${place}: ${error.message}`);
      throw error;
    }
  };
  if (!lines) return parse(text, path);
  return m.u.tuple(
    text.split("\n").flatMap((line, i) => (line.trim() === "" ? [] : [parse(line, `line ${i + 1} of ${path}`)])),
  );
}

function toJsonArray(m: Machine, value: Value): unknown {
  const data = toJson(m, value);
  return Array.isArray(data) ? data : fail(`ToJsonArray needs a sequence or a set, found ${showValue(value)}`);
}

/** Implements ToJsonObject. As in TLC, the items of a sequence get keys that start at 0. */
function toJsonObject(m: Machine, value: Value): unknown {
  return { ...(toJson(m, asFunction(m, value, "ToJsonObject")) as object) };
}

function print(m: Machine, ...values: readonly Value[]): void {
  m.surroundings.print(values.map((value) => showValue(m.u.normalise(value))).join("  "));
}

/**
 * Implements the operators that write files, which are unsupported. It fails only when evaluated, because invariants
 * often use them in the branch that reports a violation.
 */
const refuseWriting: Native = impure(2, (_m, args) =>
  fail(`${showValue(args[0]!)} is not written: this engine reads files but writes none`),
);

export const tlcModules: Readonly<Record<string, BuiltinModule>> = {
  TLC: {
    natives: {
      Print: impure(2, (m, args) => {
        print(m, args[0]!, args[1]!);
        return args[1]!;
      }),
      PrintT: impure(1, (m, args) => {
        print(m, args[0]!);
        return true;
      }),
      Assert: pure(2, (_m, args) => assert(args[0]!, args[1]!)),
      ":>": pure(2, (m, args) => m.u.fcnOf([[args[0]!, args[1]!]])),
      "@@": pure(2, (m, args) => overlay(m, args[0]!, args[1]!)),
      Permutations: pure(1, (m, args) => permutations(m, args[0]!)),
      SortSeq: collectionNatives["SortSeq"]!,
      RandomElement: impure(1, (m, args) => randomElement(m, args[0]!)),
      TLCGet: { ...impure(1, (m, args) => get(m, args[0]!)), demand: demandFigure },
      TLCSet: impure(2, (m, args) => set(m, args[0]!, args[1]!)),
      TLCEval: pure(1, (m, args) => m.u.normalise(args[0]!)),
      ToString: pure(1, (m, args) => m.u.string(showValue(m.u.normalise(args[0]!)))),
      Any: pure(0, () => ({ kind: "endless", name: "Any", test: () => true, normal: undefined })),
    },
    text: "---- MODULE TLC ----\n====",
  },
  TLCExt: {
    natives: {
      AssertEq: impure(2, (m, args) => assertEqual(m, args[0]!, args[1]!)),
      Trace: impure(0, behaviour),
      TLCGetOrDefault: impure(2, (m, args) =>
        typeof args[0] === "number" ? (m.registers.get(args[0]) ?? args[1]!) : get(m, args[0]!),
      ),
      TLCGetAndSet: impure(4, getAndSet),
      TLCNoOp: pure(1, (_m, args) => args[0]!),
      TLCCache: pure(2, (_m, args) => args[0]!),
      TLCModelValue: pure(1, (m, args) => m.u.model(asString(args[0], "TLCModelValue"))),
    },
    text: "---- MODULE TLCExt ----\n====",
  },
  Json: {
    natives: {
      ToJson: pure(1, (m, args) => m.u.string(JSON.stringify(toJson(m, args[0]!)))),
      ToJsonArray: pure(1, (m, args) => m.u.string(JSON.stringify(toJsonArray(m, args[0]!)))),
      ToJsonObject: pure(1, (m, args) => m.u.string(JSON.stringify(toJsonObject(m, args[0]!)))),
      // As in TLC, operators that read a file or the environment count as constants. A definition that loads a trace is
      // therefore evaluated only once.
      JsonDeserialize: pure(1, (m, args) => readJson(m, args[0]!, false)),
      ndJsonDeserialize: pure(1, (m, args) => readJson(m, args[0]!, true)),
      JsonSerialize: refuseWriting,
      ndJsonSerialize: refuseWriting,
    },
    text: "---- MODULE Json ----\n====",
  },
  IOUtils: {
    natives: {
      IOEnv: pure(0, (m) =>
        m.u.fcnOf(
          Object.entries(m.surroundings.environment).map(
            ([name, text]) => [m.u.string(name), m.u.string(text)] as const,
          ),
        ),
      ),
      IOEnvGet: pure(1, (m, args) => {
        const { environment } = m.surroundings;
        const name = asString(args[0], "IOEnvGet");
        return m.u.string(Object.hasOwn(environment, name) ? environment[name]! : "");
      }),
      atoi: pure(1, (_m, args) => {
        const text = asString(args[0], "atoi");
        return /^[-+]?\d+$/.test(text)
          ? integer(Number(text), "atoi")
          : fail(`atoi needs digits, found ${JSON.stringify(text)}`);
      }),
      zeroPadN: pure(2, (m, args) =>
        m.u.string(String(asNumber(args[0], "zeroPadN")).padStart(asNumber(args[1], "zeroPadN"), "0")),
      ),
    },
    text: "---- MODULE IOUtils ----\nEXTENDS Integers\n====",
  },
};
