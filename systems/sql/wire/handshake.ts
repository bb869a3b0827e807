/** Handles the start of a Postgres connection: requests for encryption, the start-up packet and authentication. */
import { SqlError, UnsupportedError } from "../errors.ts";
import { textOfWire } from "../types/index.ts";
import { type Message, protocolError } from "./input.ts";
import type { Link } from "./link.ts";

/**
 * Starts a SCRAM exchange with the client's first message, and returns the server's `challenge`. `verify` takes the
 * client's final message, and returns the server's final message, or null if the password is wrong.
 */
export type Authenticator = (first: string) => { readonly challenge: string; verify(final: string): string | null };

export type StartupRequest =
  | { readonly kind: "cancel"; readonly session: number; readonly secret: number }
  | { readonly kind: "start"; readonly user: string; readonly parameters: Map<string, string> };

export const CANCEL = 80_877_102;
export const SSL_REQUEST = 80_877_103;
export const GSS_REQUEST = 80_877_104;
const ENCRYPTIONS: readonly number[] = [SSL_REQUEST, GSS_REQUEST];
/** Maximum size of a start-up packet, as in Postgres. It also limits the authentication messages. */
const PACKET_BYTES_MAX = 10_000;
const MECHANISM = "SCRAM-SHA-256";
const REQUESTS = { ok: 0, sasl: 10, challenge: 11, final: 12 };

/**
 * Reads a new connection's packets until a start-up packet or a cancel request arrives. Requests for TLS and GSSAPI
 * encryption are declined, each at most once.
 */
export async function readStartup(link: Link): Promise<StartupRequest> {
  const declined = new Set<number>();
  for (;;) {
    const packet = await link.next(false, PACKET_BYTES_MAX);
    const code = packet.i32();
    if (code === CANCEL) return { kind: "cancel", session: packet.i32(), secret: packet.i32() };
    if (!ENCRYPTIONS.includes(code) || declined.has(code)) return start(link, packet, code >>> 16, code & 0xffff);
    declined.add(code);
    link.output.letter("N");
  }
}

function start({ output }: Link, packet: Message, major: number, minor: number): StartupRequest {
  if (major !== 3)
    throw new SqlError("0A000", `unsupported frontend protocol ${major}.${minor}: server supports 3.0 to 3.0`);
  const parameters = new Map<string, string>();
  const extensions: string[] = [];
  for (let name = packet.text(); name !== ""; name = packet.text()) {
    const value = packet.text();
    if (name.startsWith("_pq_.")) extensions.push(name);
    else parameters.set(name, value);
  }
  packet.end();
  if (minor > 0 || extensions.length > 0) {
    output.begin("v").i16(3).i16(0).i32(extensions.length);
    for (const name of extensions) output.text(name);
    output.end();
  }
  const user = parameters.get("user") ?? "";
  if (user === "") throw new SqlError("28000", "no PostgreSQL user name specified in startup packet");
  return { kind: "start", user, parameters };
}

/**
 * Returns the run-time parameters that a start-up packet sets, including those given as `-c name=value` in `options`.
 */
export function settingsOf(parameters: ReadonlyMap<string, string>): [name: string, value: string][] {
  const words = (parameters.get("options") ?? "").match(/(\\.|\S)+/gs) ?? [];
  const settings: [string, string][] = [];
  for (let i = 0; i < words.length; i++) {
    const word = (words[i] === "-c" ? `-c${words[++i] ?? ""}` : words[i]!).replace(/\\(.)/gs, "$1");
    const [, name, value] = /^-[c-]([^=]+)=(.*)$/s.exec(word) ?? [];
    if (name === undefined) throw new UnsupportedError(`the connection option ${word}`);
    settings.push([name.replaceAll("-", "_"), value!]);
  }
  return [...settings, ...[...parameters].filter(([name]) => !["user", "database", "options"].includes(name))];
}

/**
 * Runs SCRAM authentication, and sends AuthenticationOk. Throws if the password is wrong. Without an authenticator,
 * every client is accepted.
 */
export async function authenticate(link: Link, user: string, authenticator: Authenticator | undefined): Promise<void> {
  const { output } = link;
  const answer = async (): Promise<Message> => {
    const message = await link.next(true, PACKET_BYTES_MAX);
    if (message.type !== "p") throw protocolError("expected SASL response");
    return message;
  };
  if (authenticator !== undefined) {
    output.begin("R").i32(REQUESTS.sasl).text(MECHANISM).text("").end();
    const first = await answer();
    if (first.text() !== MECHANISM) throw protocolError("client selected an invalid SASL authentication mechanism");
    const { challenge, verify } = authenticator(textOfWire(first.bytes(first.i32())));
    output.begin("R").i32(REQUESTS.challenge).raw(challenge).end();
    const final = verify(textOfWire((await answer()).rest()));
    if (final === null) throw new SqlError("28P01", `password authentication failed for user "${user}"`);
    output.begin("R").i32(REQUESTS.final).raw(final).end();
  }
  output.begin("R").i32(REQUESTS.ok).end();
}
