// https://nodejs.org/api/tls.html, with HTTPS and HTTP/2 over it
import { once } from "node:events";
import http from "node:http";
import http2 from "node:http2";
import https from "node:https";
import net from "node:net";
import { buffer, text } from "node:stream/consumers";
import tls from "node:tls";
import KEYS from "./keys.cjs";
import { afterCase, each, eventsOf, FLOOD, HOST, listen, outcomeOf } from "./kit.mjs";

const OWN = { key: KEYS.ed25519, cert: KEYS.certificate };
const TRUST = { host: HOST, ca: KEYS.certificate };
const quiet = (socket) => socket.on("error", () => {});
const echo = (socket) => quiet(socket).pipe(socket);
const ask = (socket) => eventsOf(socket.end("hello"), "secureConnect data end");

function connect(options) {
  const socket = tls.connect({ ...TRUST, ...options });
  afterCase(() => socket.destroy());
  return socket;
}

const agreed = (socket) => [socket.encrypted, socket.authorized, socket.alpnProtocol, socket.getProtocol(), socket.getPeerCertificate().subjectaltname ?? null];
const context = () => tls.createSecureContext(OWN);

/** Options of the server and of the client. */
const HANDSHAKES = {
  "a plain handshake": [{}, {}],
  "a server name": [{}, { servername: "n1" }],
  "a name that the certificate lacks": [{}, { servername: "other" }],
  "a certificate by name": [{ key: undefined, cert: undefined, SNICallback: (_name, done) => setTimeout(done, 1, null, context()) }, { servername: "n1" }],
  "the server's first protocol": [{ ALPNProtocols: ["b", "a"] }, { ALPNProtocols: ["a", "b"] }],
  "a protocol by callback": [{ ALPNCallback: ({ protocols }) => protocols[1] }, { ALPNProtocols: ["a", "bc"] }],
  "no common protocol": [{ ALPNProtocols: ["a"] }, { ALPNProtocols: ["b"] }],
  "a client certificate": [{ requestCert: true, ca: KEYS.certificate }, OWN],
  "an optional client certificate": [{ requestCert: true, rejectUnauthorized: false }, {}],
  "an unknown authority": [{}, { ca: undefined }],
};

export const tlsCases = {
  ...each(HANDSHAKES, async ([own, options]) => {
    const server = tls.createServer({ ...OWN, ...own }, (socket) => quiet(socket).end(JSON.stringify([socket.servername, agreed(socket)])));
    const socket = connect({ port: await listen(server), ...options });
    await once(socket, "secureConnect");
    return [agreed(socket), await text(socket)];
  }),
  "a write before the handshake": async () => ask(connect({ port: await listen(tls.createServer(OWN, echo)) })),
  "a large stream": async () => (await buffer(connect({ port: await listen(tls.createServer(OWN, echo)) }).end(FLOOD.subarray(0, 1_000_000)))).length,
  "a closed port": () => ask(connect({ port: 1 })),
  "a server that hangs up": async () => eventsOf(connect({ port: await listen(net.createServer((socket) => socket.resume().end())) })),
  "a server without TLS": async () => eventsOf(connect({ port: await listen(net.createServer((socket) => quiet(socket).resume().write("-ERR plain\r\n"))) })),
  "a client without TLS": async () => {
    const server = tls.createServer(OWN);
    quiet(net.connect(await listen(server), HOST)).resume().write("PING plain\r\n");
    return (await once(server, "tlsClientError"))[0].code;
  },
  "a handshake that times out": async () => {
    const server = tls.createServer({ ...OWN, handshakeTimeout: 5 });
    quiet(net.connect(await listen(server), HOST)).resume();
    return (await once(server, "tlsClientError"))[0].code;
  },
  "an upgraded socket": async () => {
    const upgrade = (plain) => plain.write("S", () => echo(new tls.TLSSocket(plain, { isServer: true, ...OWN })));
    const socket = net.connect(await listen(net.createServer(upgrade)), HOST);
    await once(socket, "data");
    return ask(connect({ socket }));
  },
  "TLS inside of TLS": async () => {
    const inner = tls.createServer(OWN, echo);
    const socket = connect({ port: await listen(tls.createServer(OWN, (outer) => inner.emit("connection", quiet(outer)))) });
    await once(socket, "secureConnect");
    return text(connect({ socket }).end("hello"));
  },
  "HTTPS with keep-alive": async () => {
    const port = await listen(https.createServer(OWN, (request, response) => response.end(`${request.socket.encrypted}`)));
    const agent = new https.Agent({ keepAlive: true, ...TRUST });
    afterCase(() => agent.destroy());
    const get = async () => {
      const request = https.get({ host: HOST, port, agent });
      return [await text((await once(request, "response"))[0]), request.reusedSocket];
    };
    return [await get(), await new Promise(setImmediate), await get()];
  },
  "fetch without checks of the certificate": async () => {
    const port = await listen(https.createServer(OWN, (request, response) => request.pipe(response)));
    process.env.NODE_TLS_REJECT_UNAUTHORIZED = "0";
    afterCase(() => delete process.env.NODE_TLS_REJECT_UNAUTHORIZED);
    const socket = connect({ port, servername: "other" });
    await once(socket, "secureConnect");
    return [socket.authorized, await (await fetch(`https://${HOST}:${port}/`, { method: "POST", body: "body" })).text()];
  },
  "HTTP to an HTTPS server": async () => {
    const port = await listen(https.createServer(OWN));
    return outcomeOf(() => once(http.get({ host: HOST, port }), "response"));
  },
  "HTTP/2": async () => {
    const server = http2.createSecureServer(OWN, (request, response) => response.end(`${request.scheme} ${request.socket.encrypted}`));
    const session = quiet(http2.connect(`https://${HOST}:${await listen(server)}`, TRUST));
    afterCase(() => session.destroy());
    return [await text(session.request()), session.alpnProtocol, session.encrypted];
  },
};
