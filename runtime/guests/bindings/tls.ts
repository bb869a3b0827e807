/**
 * The simulated handle behind tls.TLSSocket. Node's own code above it still handles options, events, SNI and the host
 * name check. Every certificate is trusted, because no simulated server can get one from a public authority.
 */
import { isIP } from "node:net";
import type { Boot } from "../boot.ts";
import { GuestError } from "../errors.ts";
import type { Internal } from "../internals.ts";
import { ANY_NAME, type Message, protocolList, protocolsIn } from "./tls-handshake.ts";
import { TlsStream } from "./tls-stream.ts";

/** Node's native SecureContext, which has checked the keys and the options. */
type Context = { getCertificate(): Buffer | null };
type Hello = Extract<Message, { type: "client-hello" }>;

const CIPHER = "TLS_AES_256_GCM_SHA384";
const NO_SECRETS = "the simulated handshake has no secrets: turn this feature of the program off.";

/** Handle methods that do nothing: sessions are never resumed, and there are no keys to log and no OCSP responses. */
const WITHOUT_EFFECT: readonly string[] =
  `setSession getSession getTLSTicket enableSessionCallbacks enableKeylogCallback
  enableTrace requestOCSP`.split(/\s+/);
const REFUSED: readonly string[] =
  "renegotiate exportKeyingMaterial getFinished getPeerFinished enablePskCallback".split(" ");

export function makeTls(boot: Boot): Internal {
  // Each boot gets its own subclass, because Node's library adds methods to the prototype.
  class TLSWrap extends TlsHandle {}
  const wrap = (parent: Internal, context: Context, isServer: boolean, hasActiveWrite: boolean): TLSWrap =>
    new TLSWrap(boot, parent, { context, isServer, hasActiveWrite });
  return { TLSWrap, wrap };
}

class TlsHandle extends TlsStream {
  declare onhandshakedone: () => void;
  declare onerror: (error: Error) => void;
  declare oncertcb: (info: { servername: string; OCSPRequest: boolean }) => void;
  /**
   * The server's ALPN callback. It returns the byte offset of the chosen protocol in `list`, or undefined if none fits.
   */
  declare ALPNCallback: (list: Buffer) => number | undefined;
  declare sni_context: Context | undefined;
  #context: Context;
  readonly #isServer: boolean;
  #expected: Message["type"] | null;
  #hello: Hello | null = null;
  #servername: string | false = false;
  #protocols: readonly string[] = [];
  #protocol: string | false = false;
  #wantsCertificate = false;
  #hasCertificateCallback = false;
  #hasProtocolCallback = false;
  #peerCertificate: string | null = null;

  static {
    const prototype: Internal = TlsHandle.prototype;
    for (const name of WITHOUT_EFFECT) prototype[name] = () => {};
    for (const name of REFUSED)
      prototype[name] = () => {
        throw new GuestError(`node:tls ${name}`, NO_SECRETS);
      };
  }

  constructor(boot: Boot, parent: Internal, options: { context: Context; isServer: boolean; hasActiveWrite: boolean }) {
    super(boot, parent, options.hasActiveWrite);
    this.#context = options.context;
    this.#isServer = options.isServer;
    this.#expected = options.isServer ? "client-hello" : "server-hello";
  }

  // ---- The handshake ----

  start(): void {
    this.send({ type: "client-hello", servername: this.#servername, protocols: this.#protocols });
  }

  protected onMessage(message: Message | "not-tls"): void {
    const expected = this.#expected;
    this.#expected = null;
    if (message !== "not-tls" && message.type === "no-protocol") this.#fail("tlsv1 alert no application protocol");
    else if (message === "not-tls" || message.type !== expected) this.#fail("wrong version number");
    else if (message.type === "client-hello") this.#onHello(message);
    else {
      this.#peerCertificate = message.certificate;
      if (message.type === "server-hello") {
        this.#protocol = message.protocol;
        if (message.certificate === null) {
          this.#fail("sslv3 alert handshake failure");
          return;
        }
        this.send({ type: "finished", certificate: message.wantsCertificate ? this.#ownCertificate() : null });
      }
      this.establish(() => this.onhandshakedone());
    }
  }

  #onHello(hello: Hello): void {
    this.#hello = hello;
    this.#servername = hello.servername;
    if (this.#hasCertificateCallback) this.oncertcb({ servername: hello.servername || "", OCSPRequest: false });
    else this.certCbDone();
  }

  /** Called once the server has chosen its certificate. Negotiates the ALPN protocol and sends the server hello. */
  certCbDone(): void {
    this.#context = this.sni_context ?? this.#context;
    const offered = this.#hello?.protocols ?? [];
    if (offered.length > 0 && (this.#hasProtocolCallback || this.#protocols.length > 0)) {
      this.#protocol = this.#choose(offered) ?? false;
      if (this.#protocol === false) {
        this.send({ type: "no-protocol" });
        this.#fail("no application protocol");
        return;
      }
    }
    const certificate = this.#ownCertificate();
    this.#expected = "finished";
    this.send({
      type: "server-hello",
      certificate,
      protocol: this.#protocol,
      wantsCertificate: this.#wantsCertificate,
    });
    if (certificate === null) this.#fail("no shared cipher");
  }

  #choose(offered: readonly string[]): string | undefined {
    if (!this.#hasProtocolCallback) return this.#protocols.find((name) => offered.includes(name));
    const list = protocolList(offered);
    const offset = this.ALPNCallback(list);
    return offset === undefined ? undefined : protocolsIn(list.subarray(offset))[0];
  }

  /**
   * Reports a handshake error in OpenSSL's format. `reason` is OpenSSL's text, from which the error code is derived.
   */
  #fail(reason: string): void {
    const code = `ERR_SSL_${reason.toUpperCase().replaceAll(" ", "_")}`;
    this.onerror(Object.assign(new Error(`SSL routines: ${reason}`), { library: "SSL routines", reason, code }));
  }

  // ---- Options ----

  setServername(name: string): void {
    this.#servername = name;
  }

  setALPNProtocols(list: Buffer): void {
    this.#protocols = protocolsIn(list);
  }

  setVerifyMode(wantsCertificate: boolean): void {
    this.#wantsCertificate = wantsCertificate;
  }

  setKeyCert(context: Context): void {
    this.#context = context;
  }

  enableCertCb(): void {
    this.#hasCertificateCallback = true;
  }

  enableALPNCb(): void {
    this.#hasProtocolCallback = true;
  }

  setMaxSendFragment(): number {
    return 1;
  }

  // ---- Negotiated parameters ----

  getServername(): string | false {
    return this.#servername;
  }

  getALPNNegotiatedProtocol(): string | false {
    return this.#protocol;
  }

  getProtocol(): string {
    return "TLSv1.3";
  }

  getCipher(): object {
    return { name: CIPHER, standardName: CIPHER, version: "TLSv1.3" };
  }

  getEphemeralKeyInfo(): object | null {
    return this.#isServer ? null : {};
  }

  getSharedSigalgs(): readonly string[] {
    return [];
  }

  isSessionReused(): boolean {
    return false;
  }

  // ---- Certificates ----

  #ownCertificate(): string | null {
    return this.#context.getCertificate()?.toString("base64") ?? null;
  }

  #parse(certificate: string | null): Internal | undefined {
    if (certificate === null || certificate === ANY_NAME) return undefined;
    return this.boot.internals.internalBinding("crypto")["parseX509"](Buffer.from(certificate, "base64"));
  }

  hasPeerCertificate(): boolean {
    return this.#peerCertificate !== null;
  }

  verifyError(): Error | null {
    if (this.hasPeerCertificate()) return null;
    return Object.assign(new Error("unable to get issuer certificate"), { code: "UNABLE_TO_GET_ISSUER_CERT" });
  }

  getX509Certificate(): Internal | undefined {
    return this.#parse(this.#ownCertificate());
  }

  getPeerX509Certificate(): Internal | undefined {
    return this.#parse(this.#peerCertificate);
  }

  getCertificate(): object | undefined {
    return this.getX509Certificate()?.["toLegacy"]();
  }

  getPeerCertificate(): object | undefined {
    if (this.#peerCertificate !== ANY_NAME) return this.getPeerX509Certificate()?.["toLegacy"]();
    const owner = Object.getOwnPropertySymbols(this).find(({ description }) => description === "owner_symbol")!;
    const name = expectedName(Reflect.get(this, owner) as Internal);
    const subjectaltname = `${isIP(name) === 0 ? "DNS" : "IP Address"}:${name}`;
    return { subject: { CN: name }, issuer: { CN: "Seedbed" }, subjectaltname };
  }
}

/** Returns the host name against which Node verifies the server's certificate on this client socket. */
function expectedName(socket: Internal): string {
  const key = Object.getOwnPropertySymbols(socket).find(({ description }) => description === "connect-options");
  const options = (key && Reflect.get(socket, key)) ?? {};
  return options.servername || options.host || options.socket?._host || "localhost";
}

/** Patches this boot's copy of Node's TLS module so that it accepts simulated TCP handles. */
export function adaptForTls({ TLSSocket, Server }: Internal, TCP: new () => object, owner: symbol): void {
  const wrapHandle = TLSSocket.prototype._wrapHandle;
  // Node asserts that the wrapped handle is a native stream, so set `isStreamBase` for the duration of the call.
  TLSSocket.prototype._wrapHandle = function (wrap: unknown, given: Internal | undefined, ...rest: unknown[]) {
    if (!given && this._tlsOptions.pipe) return wrapHandle.call(this, wrap, given, ...rest);
    const handle: Internal = given ?? Object.assign(new TCP(), { [owner]: this });
    if (handle["isStreamBase"]) return wrapHandle.call(this, wrap, handle, ...rest);
    try {
      return wrapHandle.call(this, wrap, Object.assign(handle, { isStreamBase: true }), ...rest);
    } finally {
      handle["isStreamBase"] = false;
    }
  };
  Server.prototype.getTicketKeys = () => {
    throw new GuestError("node:tls getTicketKeys", NO_SECRETS);
  };
}
