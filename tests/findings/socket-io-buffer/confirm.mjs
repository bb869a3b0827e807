// A connection breaks between the missed event and the CONNECT packet that follows it.
//
// Cause: the events wait in `receiveBuffer` (`socket.js:547`) without advancing the offset. `onclose` keeps the buffer,
// and the server sends them again.
// Workaround: clear the buffer when the connection closes.
// Upstream: no report found.
import { once } from "node:events";
import { dropBuffered } from "../../../scenarios/guests/programs/socket-io-workarounds.mjs";
import { client, disconnect, isFixed, proxy, report, server } from "../socket-io.mjs";

if (isFixed) dropBuffered(client);
await disconnect();
server.emit("value", "second");
proxy.cutAfter = "second";
await once(client, "connect");
await report();
