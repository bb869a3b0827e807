/**
 * Parses an error response, or the log of a failed request, into validation errors about fields of the
 * request body.
 */
import { jsonOrText } from "../flows/session.ts";
import type { Foreign } from "./frameworks/framework.ts";
import { type Hint, hintIn } from "./hints.ts";

export type FieldError = {
  /**
   * The path of the field that the error is about. Empty if no known message format matched, although the message may
   * still mention a field.
   */
  readonly path: readonly string[];
  readonly message: string;
  readonly hint: Hint;
  readonly verdict: "missing" | "unwanted" | "taken" | "wrong";
};

const DEPTH_MAX = 8;
const MESSAGE_CHARS_MAX = 400;
const COMPLAINTS_MAX = 60;
const PATH_KEYS = ["instancePath", "dataPath", "path", "param", "property", "field", "loc", "key", "pointer"];
const MESSAGE_KEYS = ["message", "msg", "constraints", "messages", "detail", "error", "reason"];
/** Matches the members of an error response whose own keys are field names, as in `{ errors: { email: … } }`. */
const FIELD_MAPS = /^(?:errors?|fieldErrors|fields|details|validation(?:_?errors)?|messages?|properties|data)$/i;
const NO_FIELD =
  /^(?:errors?|(?:field|form|sub)Errors|_errors|fields|details?|issues|validation|messages?|msg|body|data|code|name|type|status(?:Code)?|error[A-Z_]\w*|success|reason|title|source|keys|properties)$/;
const IGNORED =
  /^(?:stack|trace|timestamp|path|url|method|instance|\w*(?:request|correlation|trace)_?id|value|target|input)$/i;
const NAME = "[A-Za-z_][\\w.[\\]/]*";
const LIST = `${NAME}(?:(?:, and |, | and | or )${NAME})*`;
/**
 * Error messages of databases and ORMs that are specific enough to search for in logs. The capture group is the field's
 * name.
 */
const EXACT = [
  /null value in column "(\w+)"/,
  /notNull Violation: \w+\.(\w+)/,
  /Argument [`'](\w+)[`']/,
  /WHERE parameter "(\w+)" has invalid/,
  /Path `([\w.]+)` is required/,
  /(?:Column|Field) '(\w+)' (?:cannot be null|doesn't have a default)/,
  /NOT NULL constraint failed: \w+\.(\w+)/,
];
const NAMED = [
  ...EXACT,
  new RegExp(`^(?:\\w*[eE]rror: )?"(${NAME})" `),
  new RegExp(`^property (${NAME}) should not exist`),
  new RegExp(`^Path: (${NAME}?)\\. `),
  /^Unrecognized keys?(?:\(s\) in object)?: ["'](\w+)/,
  new RegExp(`^body(/${NAME}) `),
  new RegExp(` at "(${NAME})"$`),
  new RegExp(
    `^(?:An? |The |Fields? )?['\`]?(${LIST})['\`]? (?:field |parameter )?(?:is |are )?(?:required|missing)`,
    "i",
  ),
  new RegExp(
    `^(?:Missing|Please (?:provide|enter|add|include))(?: an?| the| your| required| valid)*(?: fields?| param\\w*| propert\\w+)?:? ['"\`]?(${LIST})['"\`]?\\.?$`,
    "i",
  ),
  new RegExp(`^(?:each value in )?(${NAME}) (?:must|should|cannot|can't|has to)\\b`),
  /^(?!\w*(?:Error|Exception|error)\b)([a-z][\w.]*): /,
  new RegExp(`: (${NAME}) (?:must|should) `),
];
const NOT_A_NAME =
  /^(?:you|it|this|all|fields?|value|request|body|authentication|authorization|auth|login|input|data|string|number|array|parameters?|credentials)$/i;
/** Matches messages of class-validator. Their first word is always a field name, even a generic word such as "body". */
const OF_CLASS_VALIDATOR = /^\w+ (?:must be a string|should not be empty)$/;
/** Matches the log lines worth parsing: errors of Postgres or of JavaScript that name a value or a property. */
const INFORMATIVE_LINE = /^ERROR |invalid input|violates|Cannot (?:read|destructure)|is not (?:a function|iterable)/;

/**
 * Returns the validation errors in the response body `text` and in `log`, which is searched only for known messages.
 * Error responses often repeat `requestPath`, so it is passed in order not to be mistaken for a field's path.
 */
export function fieldErrorsIn(text: string, requestPath: string, log: readonly string[] = []): FieldError[] {
  const page = /<pre>(.*?)(?:<br>|<\/pre>)/s.exec(text)?.[1]?.replaceAll("&#39;", "'").replaceAll("&quot;", '"');
  const relevantLines = log.filter(
    (line) => INFORMATIVE_LINE.test(line) || EXACT.some((pattern) => pattern.test(line)),
  );
  const body = /^\s*</.test(text) ? (page ?? "") : jsonOrText(text);
  const all = [...walk(body, [], "", requestPath, 0), ...relevantLines.flatMap((line) => ofSentence(line, [], EXACT))];
  return all.slice(0, COMPLAINTS_MAX);
}

function walk(value: Foreign, path: readonly string[], key: string, requestPath: string, depth: number): FieldError[] {
  if (depth > DEPTH_MAX || value === null) return [];
  const below = (each: Foreign, at = path, name = key): FieldError[] => walk(each, at, name, requestPath, depth + 1);
  if (typeof value === "string") {
    const inner = /^\s*[[{]/.test(value) ? jsonOrText(value) : value;
    return typeof inner === "string"
      ? sentencesOf(inner).flatMap((each) => ofSentence(each, path, NAMED))
      : below(inner);
  }
  if (Array.isArray(value)) return value.flatMap((each) => below(each, path, ""));
  if (typeof value !== "object") return [];
  const place = PATH_KEYS.map((each) => value[each]).find(
    (each) => Array.isArray(each) || (typeof each === "string" && !(each.length > 1 && requestPath.startsWith(each))),
  );
  const messageValue = MESSAGE_KEYS.map((each) => value[each]).find((each) => each !== undefined);
  if (place !== undefined && (messageValue !== undefined || value.children !== undefined)) {
    const at = [
      ...(value.property === undefined ? [] : path),
      ...pathOf(
        [place]
          .flat()
          .filter((each) => typeof each !== "object")
          .join("."),
      ),
    ];
    return [...ofIssue(value, at, messageValue), ...below(value.children ?? null, at, "")];
  }
  return Object.entries<Foreign>(value).flatMap(([name, each]) => {
    const isMessages = Array.isArray(each) && typeof each[0] === "string";
    const isNamed =
      !NO_FIELD.test(name) ||
      (/^(?:name|title|type|code|status)$/.test(name) && (isMessages || /^(?:errors|fieldErrors|fields)$/.test(key)));
    const isField = isNamed && (FIELD_MAPS.test(key) || path.length > 0 || isMessages || each?._errors !== undefined);
    return IGNORED.test(name) && !isMessages ? [] : below(each, isField ? [...path, ...pathOf(name)] : path, name);
  });
}

/** Converts one error object of zod, ajv, Joi, express-validator or class-validator into field errors. */
function ofIssue(issue: Foreign, path: readonly string[], messageValue: Foreign): FieldError[] {
  const messages = (typeof messageValue === "object" ? Object.values(messageValue ?? {}) : [messageValue]).filter(
    (each) => typeof each === "string",
  );
  const unknownKeys: unknown[] = [issue.keys ?? issue.params?.additionalProperty]
    .flat()
    .filter((each) => typeof each === "string");
  if (unknownKeys.length > 0) return unknownKeys.map((name) => fieldError([...path, String(name)], "is not allowed"));
  const choices = issue.options ?? issue.values ?? issue.params?.allowedValues;
  return messages
    .flatMap((message) => ofSentence(message, path, path.length === 0 ? NAMED : []))
    .map((each) => ({
      ...each,
      hint: {
        ...hintIn(`expected ${JSON.stringify(issue.expected)}`),
        ...each.hint,
        ...(Array.isArray(choices) ? { choices } : {}),
      },
    }));
}

/** Splits an error text into single messages. Validators join their messages with commas, semicolons or line breaks. */
function sentencesOf(text: string): string[] {
  const next = `"${NAME}" (?:is|must|length|with|contains|does|fails)|body/|[a-z][\\w.]*: |[a-z][\\w.]* (?:must|should) `;
  const parts = text.slice(0, 10 * MESSAGE_CHARS_MAX).split(new RegExp(`\\n|; |[,.] ?(?=Path: )|[,.] (?=${next})`));
  return parts
    .map((part) => part.trim().replace(/^(?:validation|invalid) \w+: /i, ""))
    .filter((part) => part !== "" && !/^at /.test(part));
}

function ofSentence(whole: string, path: readonly string[], patterns: readonly RegExp[]): FieldError[] {
  const message = whole.slice(0, MESSAGE_CHARS_MAX);
  const [, parent = "", property] = /^(?:body(\S*) )?.*required property '([^']+)'/.exec(message) ?? [];
  if (property !== undefined) return [fieldError([...path, ...pathOf(parent), property], "is required")];
  const oneOf = /must contain at least one of \[(\w+)/.exec(message)?.[1];
  if (oneOf !== undefined) return [fieldError([...path, oneOf], "is required")];
  const named = path.length > 0 ? undefined : patterns.map((each) => each.exec(message)?.[1]).find(Boolean);
  const names = (named?.split(/, and |, | and | or /) ?? []).filter(
    (name, _, all) => all.length > 1 || !NOT_A_NAME.test(name) || OF_CLASS_VALIDATOR.test(message),
  );
  if (names.length === 0) return [fieldError(path, message)];
  // Lower-case the first letter: a message may capitalize a field name at the start of a sentence.
  return names.map((name) =>
    fieldError(pathOf(name.replace(/^[A-Z](?=[a-z])/, (first) => first.toLowerCase())), message, name),
  );
}

function fieldError(path: readonly string[], message: string, name = ""): FieldError {
  const verdicts = [
    ["unwanted", /is not allowed(?! to be)|should not exist|unrecognized key|unknown (?:field|key|argument)/i],
    ["taken", /already|taken|duplicate|unique|in use|(?<!not )exists\b/i],
    ["missing", /required|missing|null value|be (?:null|empty|blank)|undefined|provide|have a default|NOT NULL/i],
  ] as const;
  const verdict = verdicts.find(([, pattern]) => pattern.test(message))?.[0] ?? "wrong";
  const hint = hintIn(name === "" ? message : message.replace(name, ""));
  // A message such as "each value in tags must be a string" is about the array's elements, whose path ends in "0".
  return { path: /^each value in/.test(message) ? [...path, "0"] : path, message, hint, verdict };
}

function pathOf(text: string): string[] {
  const parts = text.split(/[./[\]#]+/).filter((part) => part !== "");
  return (/^(?:body|json)$/.test(parts[0] ?? "") && parts.length > 1 ? parts.slice(1) : parts).map((part) =>
    /^\d+$/.test(part) ? "0" : part,
  );
}
