import { expect, test } from "vitest";
import { guest } from "../guest.ts";
import { projects } from "../project.fixture.ts";
import { simulate } from "../run.fixture.ts";

const write = projects();

/** After the handshake it sends the frames that the path gives in hex, all at once. It answers a close frame. */
const SERVER = `require("http").createServer((_, response) => response.end("fetched")).listen(80).on("upgrade", ({ url, headers }, socket) => {
  socket.on("error", () => {});
  if (url === "/refuse") return socket.end("HTTP/1.1 403 Forbidden\\r\\n\\r\\n");
  const accept = require("crypto").createHash("sha1").update(headers["sec-websocket-key"] + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11").digest("base64");
  socket.write("HTTP/1.1 101 OK\\r\\nUpgrade: websocket\\r\\nConnection: Upgrade\\r\\nSec-WebSocket-Accept: " + accept + "\\r\\n\\r\\n");
  if (url === "/drop") setTimeout(() => socket.destroy(), 100);
  else socket.write(Buffer.from(url.slice(1), "hex"));
  socket.on("data", () => socket.end(url.includes("8802") ? "" : Buffer.from("880203e8", "hex")));
});`;
const [A, B, BYE] = ["810161", "810162", "88020fa0"];
const FAILED = "error 3, close 3 1006 false";
const CASES = [
  ["ws://n1:81", "", FAILED],
  ["ws://n1:25", "await null; log(socket.readyState)", `0, ${FAILED}`],
  ["ws://nowhere", "", FAILED],
  ["/refuse", "socket.addEventListener('error', () => socket.close())", FAILED],
  ["/", "socket.close(); log(socket.readyState)", `2, ${FAILED}`],
  ["/drop", "", "open 1, close 3 1006 false"],
  ["/8101ff", "", `open 1, ${FAILED}`],
  [`/${A}${B}${BYE}`, "", "open 1, message a, message b, close 3 4000 true"],
  [
    `/${A}${B}`,
    "await next('message'); socket.close(); socket.send('é'); log(socket.readyState, socket.bufferedAmount)",
    "open 1, message a, 2 2, close 3 1000 true",
  ],
  [
    `/${A}820162`,
    "await next('message'); log(await (await next('message')).data.text())",
    "open 1, message a, message [object Blob], b",
  ],
  [
    "/",
    "try { socket.send('a') } catch ({ name }) { log(name) } try { socket.close(1) } catch ({ name }) { log(name) }",
    "InvalidStateError, InvalidAccessError, open 1",
  ],
  ["/", "await next('open'); log(socket.url, await (await fetch('/')).text())", "open 1, ws://n1/ fetched"],
];

test("a WebSocket has the states and events of the standard", async () => {
  const attempts = CASES.map(([url, code]) => `await attempt("${url}", async (socket, log, next) => { ${code} });`);
  const page = write({
    "main.mjs": `async function attempt(url, use) {
      const [socket, seen] = [new WebSocket(url), []];
      const log = (...words) => seen.push(words.join(" "));
      socket.onopen = socket.onerror = ({ type, target }) => log(type, target.readyState);
      socket.onmessage = ({ data }) => log("message", data);
      socket.onclose = ({ code, wasClean }) => log("close", socket.readyState, code, wasClean);
      use(socket, log, (type) => new Promise((resolve) => socket.addEventListener(type, resolve, { once: true })));
      await new Promise((resolve) => setTimeout(resolve, 1000));
      console.log(seen.join(", "));
    }
    setInterval(() => {}, 1000); ${attempts.join("\n")}`,
  });
  const programs = {
    n1: guest(write({ "main.js": SERVER })),
    c1: guest(page, { isBrowser: true, location: "http://n1/" }),
  };
  const { lines } = await simulate(programs, (control) => control.run(20_000_000));
  expect(lines).toEqual(CASES.map(([, , expected]) => expected));
});

/** It sends the first frames of its path at once, and the second as its reply. It never closes the TCP connection. */
const LINGERING = SERVER.replace(
  /else socket.write.*/s,
  `const [first, reply] = url.slice(1).split("/").map((hex) => Buffer.from(hex, "hex"));
  socket.write(first);
  socket.on("data", () => socket.write(reply));
});`,
);

test("a closing handshake has the time limits of a browser", async () => {
  const long = `827e0100${"88".repeat(256)}`;
  const page = write({
    "main.mjs": `for (const [path, closes] of [["/${BYE}/", false], ["/${long}/${BYE}", true], ["/${long}/", true]]) {
      const socket = new WebSocket("ws://n1" + path);
      const startMs = Date.now();
      socket.onopen = () => closes && socket.close();
      socket.onclose = ({ code }) => console.log(code, Math.floor((Date.now() - startMs) / 1000));
    }
    setInterval(() => {}, 100_000);`,
  });
  const programs = { n1: guest(write({ "main.js": LINGERING })), c1: guest(page, { isBrowser: true }) };
  const { lines } = await simulate(programs, (control) => control.run(70_000_000));
  expect(lines).toEqual(["4000 2", "4000 2", "1006 60"]);
});
