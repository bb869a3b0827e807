// Sends each request to a random server, as one JSON object on a connection of its own.
import { connect } from "node:net";
import { json } from "node:stream/consumers";

const servers = process.env.SERVERS.split(",");

function call(request) {
  const socket = connect(7000, servers[Math.floor(Math.random() * servers.length)]);
  socket.write(JSON.stringify(request));
  return json(socket);
}

export const read = async (key) => (await call({ Op: "read", Key: key })).Value || null;
export const write = (key, value) => call({ Op: "write", Key: key, Value: value });
