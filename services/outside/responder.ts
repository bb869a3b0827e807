/**
 * Finds the response to a call to an outside service, by trying the handler, the recorded responses, the OpenAPI
 * documents and a guess.
 */
import { createHash } from "node:crypto";
import { isThenable } from "../../nemesis/issue.ts";
import { shownPath, UsageError } from "../../runtime/command/errors.ts";
import { runAs } from "../../runtime/guards/guards.ts";
import { basesOf, documentsIn } from "../openapi-file.ts";
import {
  callRoute,
  membersOf,
  type OutsideContext,
  type OutsideOptions,
  type OutsideRequest,
  type OutsideResponse,
} from "./call.ts";
import { describedResponse } from "./described.ts";
import { schemaErrorIn, RESPONSE, type RecordedCall, readRecorded, recordedResponse } from "./recorded.ts";

export type Source = "handler" | "recorded" | "openapi" | "guess";

export type Answer =
  | { readonly source: Source; readonly response: OutsideResponse }
  | { readonly cause: string; readonly remedy: string };

export type Responder = {
  /** A hash of the recorded responses and OpenAPI documents, or null if there are none. */
  readonly hash: string | null;
  /** The host names that appear in the recorded responses and OpenAPI documents. */
  readonly names: ReadonlySet<string>;
  answer(request: OutsideRequest, context: OutsideContext): Answer;
};

/** Caches the responder for each options object, so that its files are read only once per process. */
const responders = new WeakMap<OutsideOptions, Responder>();

/**
 * Returns the responder for these options, whose file names must be absolute. Throws UsageError if a file is missing or
 * invalid.
 */
export function responderOf(options: OutsideOptions): Responder {
  if (!responders.has(options)) runAs(null, () => responders.set(options, makeResponder(options)));
  return responders.get(options)!;
}

function makeResponder({ handler, recorded, openapi = [], guesses = false }: OutsideOptions): Responder {
  const calls: readonly RecordedCall[] = recorded === undefined ? [] : readRecorded(recorded);
  const documents = openapi.map(documentOf);
  const places = [...calls.map(({ request }) => request.split(" ")[1]!), ...documents.flatMap(basesOf)];
  return {
    names: new Set(places.map((place) => place.split("/")[0]!)),
    hash:
      calls.length + documents.length === 0
        ? null
        : createHash("sha256")
            .update(JSON.stringify([...calls, ...documents]))
            .digest("hex"),
    answer: (request, context) => {
      const handled = handler === undefined ? undefined : handle(handler, request, context);
      if (handled !== undefined) return handled;
      const response = recordedResponse(calls, request, context.number);
      if (response !== undefined) return { source: "recorded", response };
      for (const document of documents) {
        const described = describedResponse(document, request, context.number);
        if (described !== undefined) return { source: "openapi", response: described };
      }
      if (guesses) return { source: "guess", response: guess(request, context) };
      return {
        cause: `no response is known for the outside call ${callRoute(request)}`,
        remedy: "Record one with seedbed record, or return one from the host's handler (docs/servers/outside.md).",
      };
    },
  };
}

function documentOf(file: string): unknown {
  const [document] = documentsIn(file);
  if (document === undefined)
    throw new UsageError(`${shownPath(file)} is no OpenAPI document: it has no field openapi or swagger.`);
  if (basesOf(document).length > 0) return document;
  throw new UsageError(
    `${shownPath(file)}: servers: expected the address of the service, such as "https://api.example.com/v1".`,
  );
}

function handle(
  handler: NonNullable<OutsideOptions["handler"]>,
  request: OutsideRequest,
  context: OutsideContext,
): Answer | undefined {
  const failure = (what: string): Answer => ({
    cause: `for the outside call ${callRoute(request)}, the handler ${what.replace(/\.$/, "")}`,
    remedy: "It must return { status, headers, body }, or undefined.",
  });
  let response: OutsideResponse | undefined;
  try {
    response = handler(structuredClone(request), context);
  } catch (error) {
    return failure(`threw ${String(error)}`);
  }
  if (response === undefined) return undefined;
  if (isThenable(response)) {
    response.then(undefined, () => {});
    return failure("returned a promise");
  }
  const mistake = schemaErrorIn(RESPONSE, response);
  if (mistake !== null) return failure(`returned an invalid response: ${mistake}`);
  return { source: "handler", response: structuredClone(response) };
}

function guess({ body }: OutsideRequest, { number }: OutsideContext): OutsideResponse {
  return { body: { ...membersOf(body), id: `id_${String(number).padStart(8, "0")}` } };
}
