/**
 * Sends one HTTP request from a template. This module runs inside guest programs, so it cannot use the simulator's API.
 */
import * as http from "node:http";
import type { PlainJson } from "../../checkers/history.ts";
import { EMBEDDED, embeddedIn, hasOnlyErrors, operationsIn, TOKEN } from "./graphql.ts";

export type Template = {
  readonly method: string;
  readonly path: string;
  readonly headers?: { readonly [name: string]: string };
  readonly body?: PlainJson;
};

/**
 * An HTTP response, or an error with a null `status`. `isSent` is false if the connection was refused, so that the
 * request had no effect.
 */
export type Reply =
  | { readonly status: number; readonly text: string; readonly hasOnlyErrors?: boolean }
  | { readonly status: null; readonly error: string; readonly isSent: boolean };

const KEYS = 3;
const PLACEHOLDER = /\$(?:id|n|key)\b/g;
const PART = new RegExp(`${EMBEDDED.source}|${PLACEHOLDER.source}`, "g");

/** Returns the value of the placeholder `$id` in the operation with this number, such as "w12w". */
export function wordOf(number: number): string {
  return `w${number}w`;
}

/** Returns the operation number that an `$id` value such as "w12w" contains. This is the inverse of `wordOf`. */
export function numberOf(word: PlainJson): number {
  return Number.parseInt(String(word).slice(1), 10);
}

export function filled(template: PlainJson, number: number): PlainJson {
  const values: { readonly [name: string]: PlainJson } = { $id: wordOf(number), $n: number, $key: 1 + (number % KEYS) };
  if (typeof template === "string")
    return Object.hasOwn(values, template) ? values[template]! : filledText(template, (name) => String(values[name]));
  if (Array.isArray(template)) return template.map((item) => filled(item, number));
  if (typeof template !== "object" || template === null) return template;
  // Replace `$id` in an object key only as a suffix, because the plain key "$id" is a keyword of JSON Schema.
  const keyOf = (name: string): string => name.replace(/(?<=\w)\$id$/, wordOf(number));
  return Object.fromEntries(Object.entries(template).map(([name, item]) => [keyOf(name), filled(item, number)]));
}

/**
 * Replaces the placeholders `$id`, `$n` and `$key` in a text. If a GraphQL document declares a variable with such a
 * name, that name is replaced only inside the document's strings.
 */
function filledText(text: string, textOf: (name: string) => string): string {
  if (text.search(PLACEHOLDER) < 0) return text;
  const variablesIn = (document: string): string[] => operationsIn(document).flatMap(({ variables }) => variables);
  const own = variablesIn(text);
  if (own.length > 0)
    return text.replace(TOKEN, (token) => (own.includes(token) ? token : token.replace(PLACEHOLDER, textOf)));
  return text.replace(PART, (part) => {
    const kept = part.startsWith("$") ? [] : variablesIn(embeddedIn(part));
    return part.replace(PLACEHOLDER, (name) => (kept.includes(name) ? name : textOf(name)));
  });
}

export function isSuccess(reply: Reply): reply is Reply & { readonly status: number } {
  return reply.status !== null && reply.status < 400 && reply.hasOnlyErrors !== true;
}

/** True if the outcome of a request is unknown: it did not succeed, but may have had an effect. */
export function isOpen(reply: Reply): boolean {
  return reply.status === null ? reply.isSent : reply.status >= 500 || (reply.status < 400 && !isSuccess(reply));
}

export function send(
  host: string,
  port: number,
  template: Template,
  number: number,
  timeoutMs: number,
): Promise<Reply> {
  const { method, body } = template;
  const isText = typeof body === "string";
  const content =
    body === undefined ? "" : isText ? String(filled(body, number)) : JSON.stringify(filled(body, number));
  const given = Object.entries(template.headers ?? {}).map(([name, value]) => [name, String(filled(value, number))]);
  const type = body === undefined ? {} : { "content-type": isText ? "text/plain" : "application/json" };
  const headers = { ...type, ...Object.fromEntries(given) };
  const path = String(filled(template.path, number));
  return new Promise((resolve) => {
    const request = http.request({ host, port, method, path, headers, agent: false });
    const end = (reply: Reply): void => {
      clearTimeout(timer);
      request.destroy();
      resolve(reply);
    };
    const fail = ({ code, message }: NodeJS.ErrnoException): void =>
      end({ status: null, error: code ?? message, isSent: code !== "ECONNREFUSED" });
    const timer = setTimeout(fail, timeoutMs, new Error(`no response within ${timeoutMs} ms`));
    request.on("error", fail);
    request.on("response", (response) => {
      let text = "";
      response.setEncoding("utf8").on("data", (chunk: string) => {
        text += chunk;
      });
      response
        .on("error", fail)
        .on("end", () =>
          end({ status: response.statusCode!, text, hasOnlyErrors: hasOnlyErrors(path, content, text) }),
        );
    });
    request.end(content);
  });
}
