/** Serves Postgres's simple and extended query protocols on an authenticated connection. */
import { SqlError, UnsupportedError } from "../errors.ts";
import type { Backend } from "../session/backend.ts";
import { checkParameterCount } from "../session/portals.ts";
import type { Sink } from "../session/run.ts";
import { textOfWire, type Value } from "../types/index.ts";
import { copyChannelOf } from "./copy.ts";
import { type Message, protocolError } from "./input.ts";
import { BATCH_BYTES, type Link } from "./link.ts";

type Client = { readonly link: Link; readonly session: Backend; readonly sink: Sink };
type Handler = (client: Client, message: Message) => void | Promise<void>;

/**
 * The handlers of the extended protocol's messages: Parse, Bind, Describe, Execute and Close. After an error in one,
 * messages are skipped until the next Sync.
 */
const EXTENDED: { readonly [type: string]: Handler } = { P: parse, B: bind, D: describe, E: execute, C: close };
/** The handlers of Query, Sync and FunctionCall, the messages whose response ends with ReadyForQuery. */
const COMPLETE: { readonly [type: string]: Handler } = {
  Q: query,
  S: ({ session }) => session.sync(),
  F: () => Promise.reject(new UnsupportedError("fast-path function calls")),
};
/**
 * The message types that have no handler: Flush, and the CopyData, CopyDone and CopyFail left over from a failed COPY,
 * which Postgres ignores too.
 */
const OTHERS = "Hdcf";

/**
 * Serves queries until the client sends Terminate. If the connection ends for any other reason, rejects with that
 * reason.
 */
export async function serveQueries(link: Link, session: Backend, messageBytesMax: number): Promise<void> {
  const { output } = link;
  const client = { link, session, sink: { ...sinkOf(link, session), copy: copyChannelOf(link, messageBytesMax) } };
  const ready = (): void => {
    for (const [name, value] of session.context.settings.takeChanges()) output.begin("S").text(name).text(value).end();
    output.begin("Z").letter(session.rest()).end();
    link.flush();
  };
  ready();
  for (let isSkipping = false; ; ) {
    const message = link.poll(messageBytesMax) ?? (await link.next(true, messageBytesMax));
    const { type } = message;
    if (type === "X") return;
    if (type === "H") link.flush();
    const handle = EXTENDED[type] ?? COMPLETE[type];
    if (handle === undefined && !OTHERS.includes(type))
      throw protocolError(`invalid frontend message type ${type.charCodeAt(0)}`);
    if (handle === undefined || (isSkipping && type !== "S")) continue;
    isSkipping = false;
    session.wake();
    try {
      const handled = handle(client, message);
      if (handled !== undefined) await handled;
    } catch (error) {
      if (error === link.ending) throw error;
      output.report("ERROR", session.fail(error), session.sql);
      isSkipping = type in EXTENDED;
    }
    if (type in COMPLETE) ready();
  }
}

function sinkOf(link: Link, { context }: Backend): Sink {
  const { output } = link;
  return {
    rows: async (rows, columns, isBinary) => {
      const zoneUs = context.settings.zoneUs();
      for (const row of rows) {
        output.row(row, columns, isBinary, zoneUs);
        if (output.length < BATCH_BYTES) continue;
        link.flush();
        await link.drained();
      }
    },
    end: (tag) => (tag === "" ? output.begin("I") : output.begin("C").text(tag)).end(),
  };
}

function query({ link, session, sink }: Client, message: Message): Promise<void> {
  const sql = message.text();
  message.end();
  return session.runScript(sql, { ...sink, columns: (columns) => link.output.columns(columns, []) });
}

async function parse({ link, session }: Client, message: Message): Promise<void> {
  const name = message.text();
  const sql = message.text();
  const oids = message.list(() => message.i32());
  message.end();
  await session.prepare(name, sql, oids);
  link.output.begin("1").end();
}

function bind({ link, session }: Client, message: Message): void {
  const portal = message.text();
  const name = message.text();
  const formats = message.list(() => message.u16());
  const values = message.list(() => message.value());
  const resultFormats = message.list(() => message.u16());
  message.end();
  const prepared = session.prepared(name);
  const { parameterTypes, columns } = prepared;
  checkParameterCount(prepared, name, values.length);
  const isBinary = formatsOf(formats, values.length, "parameter");
  let bytes = 0;
  const parameters = values.map((value, i): Value => {
    if (value === null) return null;
    bytes += value.length;
    const type = parameterTypes[i]!;
    return isBinary[i] ? type.decode(value) : type.parse(textOfWire(value), session.context.settings.zoneUs());
  });
  const isResultBinary = columns === null ? [] : formatsOf(resultFormats, columns.length, "result");
  session.context.portals.bind(portal, { prepared, parameters, isBinary: isResultBinary, run: null }, bytes);
  link.output.begin("2").end();
}

/**
 * Expands the format codes of a Bind message into one flag per value, true for binary. No codes means all text, and
 * gives an empty array. A single code applies to all values.
 */
function formatsOf(codes: readonly number[], count: number, what: string): boolean[] {
  if (codes.length > 1 && codes.length !== count)
    throw protocolError(`bind message has ${codes.length} ${what} formats but ${count} ${what}s`);
  const unknown = codes.find((code) => code > 1);
  if (unknown !== undefined) throw new SqlError("22023", `unsupported format code: ${unknown}`);
  return codes.length === 0 ? [] : Array.from({ length: count }, (_, i) => (codes[i] ?? codes[0]) === 1);
}

function describe({ link: { output }, session }: Client, message: Message): void {
  const { isPortal, name } = targetOf(message);
  if (isPortal) {
    const { prepared, isBinary } = session.context.portals.portal(name);
    output.columns(prepared.columns, isBinary);
    return;
  }
  const { parameterTypes, columns } = session.prepared(name);
  output.begin("t").i16(parameterTypes.length);
  for (const { oid } of parameterTypes) output.i32(oid);
  output.end();
  output.columns(columns, []);
}

async function execute({ link, session, sink }: Client, message: Message): Promise<void> {
  const name = message.text();
  const rowsMax = message.i32();
  message.end();
  const tag = await session.execute(name, rowsMax > 0 ? rowsMax : Infinity, sink);
  if (tag === null) link.output.begin("s").end();
  else sink.end(tag);
}

function close({ link, session }: Client, message: Message): void {
  const { isPortal, name } = targetOf(message);
  if (isPortal) session.context.portals.close(name);
  else session.context.portals.deallocate(name);
  link.output.begin("3").end();
}

function targetOf(message: Message): { readonly isPortal: boolean; readonly name: string } {
  const kind = message.letter();
  const name = message.text();
  message.end();
  if (kind !== "P" && kind !== "S") throw protocolError(`invalid message subtype ${kind.charCodeAt(0)}`);
  return { isPortal: kind === "P", name };
}
