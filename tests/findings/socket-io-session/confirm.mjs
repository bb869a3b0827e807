// A client recovers twice, the second time before the server has noticed the end of the connection before.
//
// Cause: `restoreSession` (`in-memory-adapter.js:376`) leaves the session stored. Two sockets then share an id, and
// closing the older one removes that id from the namespace.
// Workaround: restore each session only once.
// Upstream: socketio/socket.io#4880 describes the same overlap with a different symptom.
import { once } from "node:events";
import { restoreOnce } from "../../../scenarios/guests/programs/socket-io-workarounds.mjs";
import { client, disconnect, isFixed, proxy, report, server } from "../socket-io.mjs";

if (isFixed) restoreOnce(server);
await disconnect();
await once(client, "connect");

const [stale, { toClient, toServer }] = [server.sockets.sockets.get(client.id), proxy];
toClient.destroy();
await once(client, "connect");
toServer.destroy();
await once(stale, "disconnect");

server.emit("value", "second");
await report();
