// Calls between the toy's hosts, over UDP. A request is repeated until it gets a reply, and is executed only once.
import { createSocket } from "node:dgram";

const PORT = 7000;
const socket = createSocket("udp4").bind(PORT);
const [handlers, waiting, replies] = [{}, new Map(), new Map()];
const send = (host, message) => socket.send(JSON.stringify(message), PORT, host);

socket.on("message", (bytes, { address }) => {
  const { id, name, args, result } = JSON.parse(bytes);
  if (name === undefined) return waiting.get(id)?.(result);
  if (!replies.has(id)) replies.set(id, handlers[name](...args));
  send(address, { id, result: replies.get(id) });
});

export const serve = (functions) => Object.assign(handlers, functions);

export function call(host, name, ...args) {
  const request = { id: Math.random(), name, args };
  const timer = setInterval(() => send(host, request), 400);
  send(host, request);
  return new Promise((resolve) => waiting.set(request.id, resolve)).finally(() => clearInterval(timer));
}
