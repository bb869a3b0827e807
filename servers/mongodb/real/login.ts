/**
 * Emulates the handshake and the login of one MongoDB connection. They never reach the real server, whose nonces and
 * timestamps would differ between runs.
 */
import { createHash, createHmac, pbkdf2Sync } from "node:crypto";
import { LOGIN_SALT, loginKeys } from "../../../runtime/guests/library/login-keys.ts";
import type { Host } from "../../../sim/host.ts";
import { binary, type Document, dataOf, date, document } from "../bson.ts";
import { nameOf } from "../wire.ts";
import { ServerError } from "../../kit/channel.ts";
import { failure } from "./replies.ts";
import { refuse } from "./rewrite.ts";

export type Flags = { readonly replSet: string; readonly passwords: readonly string[] };

export const PORT = 27_017;
const LIMITS = [
  ...["maxBsonObjectSize", "maxMessageSizeBytes", "maxWriteBatchSize"],
  ...["logicalSessionTimeoutMinutes", "minWireVersion", "maxWireVersion"],
];
const HASHES = new Map([
  ["SCRAM-SHA-1", "sha1"],
  ["SCRAM-SHA-256", "sha256"],
]);
/** The lowest SCRAM iteration count that drivers accept. */
const ITERATIONS = 4_096;

export class Login {
  readonly #host: Host;
  readonly #flags: Flags;
  readonly #id: number;
  /** The state of the SCRAM login in progress (RFC 5802), or null before it starts. */
  #scram: { readonly hash: string; readonly user: string; readonly messages: string } | null = null;

  constructor(host: Host, flags: Flags, id: number) {
    this.#host = host;
    this.#flags = flags;
    this.#id = id;
  }

  /**
   * Returns the reply to a handshake or login command, or undefined for any other command. `real` is the real server's
   * reply to `hello`.
   */
  reply(command: Document, real: Document): Document | undefined {
    const name = nameOf(command);
    if (/^(?:hello|ismaster)$/i.test(name)) return this.#hello(command, real);
    const payload = dataOf(command.get("payload")).toString();
    if (name === "saslStart") return this.#start(String(command.get("mechanism")), payload.replace(/^[ny],[^,]*,/, ""));
    return name === "saslContinue" ? this.#finish(payload) : undefined;
  }

  /**
   * Builds the reply to `hello`. It omits `topologyVersion`, so that drivers poll instead of sending a `hello` that
   * waits for a change.
   */
  #hello(command: Document, real: Document): Document {
    const me = `${this.#host.name}:${PORT}`;
    return document({
      [command.has("hello") ? "isWritablePrimary" : "ismaster"]: true,
      helloOk: command.get("helloOk"),
      ...{ setName: this.#flags.replSet, setVersion: 1, hosts: [me], primary: me, me, secondary: false },
      ...Object.fromEntries(LIMITS.map((name) => [name, real.get(name)])),
      localTime: date(this.#host.clock.wallUs() / 1000),
      connectionId: this.#id,
      saslSupportedMechs: command.has("saslSupportedMechs") ? [...HASHES.keys()] : undefined,
      ok: 1,
    });
  }

  #start(mechanism: string, first: string): Document {
    const hash = HASHES.get(mechanism) ?? refuse(`the login mechanism ${mechanism}`);
    const [, user = "", nonce = ""] = /^n=([^,]*),r=([^,]*)/.exec(first) ?? [];
    const challenge = `r=${nonce}${this.#id},s=${LOGIN_SALT.toString("base64")},i=${ITERATIONS}`;
    this.#scram = { hash, user: user.replaceAll("=2C", ",").replaceAll("=3D", "="), messages: `${first},${challenge}` };
    return step(challenge, false);
  }

  /**
   * Completes a SCRAM login. In SCRAM the server must prove that it knows the password too. It therefore tries the keys
   * that simulated Node programs have derived from their passwords, and then the configured passwords.
   */
  #finish(final: string): Document {
    const [rest, proof] = final.split(",p=");
    if (this.#scram === null || proof === undefined)
      return failure(18, "AuthenticationFailed", "Authentication failed.");
    const { hash, user, messages } = this.#scram;
    const hmac = (key: Buffer, text: string): Buffer => createHmac(hash, key).update(text).digest();
    for (const salted of this.#saltedPasswords(hash, user)) {
      const key = hmac(salted, "Client Key");
      const signature = hmac(createHash(hash).update(key).digest(), `${messages},${rest}`);
      if (Buffer.from(key.map((byte, i) => byte ^ signature[i]!)).toString("base64") === proof)
        return step(`v=${hmac(hmac(salted, "Server Key"), `${messages},${rest}`).toString("base64")}`, true);
    }
    throw new ServerError(
      `MongoDB does not know the password of the user ${JSON.stringify(user)}`,
      'Put it in a variable of the program, such as MONGODB_PASSWORD, or give the server argv: ["--password", "…"].',
    );
  }

  *#saltedPasswords(hash: string, user: string): Generator<Buffer> {
    yield* loginKeys();
    for (const password of this.#flags.passwords) {
      const prepared =
        hash === "sha1"
          ? createHash("md5").update(`${user}:mongo:${password}`).digest("hex")
          : password.normalize("NFKC");
      yield pbkdf2Sync(prepared, LOGIN_SALT, ITERATIONS, hash === "sha1" ? 20 : 32, hash);
    }
  }
}

function step(payload: string, done: boolean): Document {
  return document({ conversationId: 1, done, payload: binary(Buffer.from(payload)), ok: 1 });
}
