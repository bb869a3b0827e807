// The server of 0.3.1 cannot be imported, so both versions of the client get that of 0.4.3.
import { SimpleServer } from "loro-server/server";

await new SimpleServer({ port: 8080 }).start();
