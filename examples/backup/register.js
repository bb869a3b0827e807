// A register on a primary and a backup, with a deliberate bug. The primary acknowledges a write once the backup has it.
import { jsonCodec } from "seedbed";

const PRIMARY = { host: "primary", port: 7000 };
const BACKUP = { host: "backup", port: 7000 };

export function primary(host) {
  let written = 0;
  let acknowledged = { version: 0, value: null };
  const onMessage = ({ type, value, version, client }, from) => {
    if (type === "read") socket.send(from, { type: "done", value: acknowledged.value });
    if (type === "write") {
      written++;
      host.observe("write", () => ({ version: written, latest: written }));
      socket.send(BACKUP, { type: "copy", value, version: written, client: from });
    }
    if (type === "copied") {
      if (version > acknowledged.version) acknowledged = { version, value };
      host.observe("acknowledge", () => ({ version, latest: acknowledged.version }));
      socket.send(client, { type: "done", value });
    }
  };
  const socket = host.net.open({ port: PRIMARY.port, codec: jsonCodec(), onMessage });
}

export function backup(host) {
  let stored = { version: 0, value: null };
  const onMessage = ({ value, version, client }, from) => {
    if (version !== stored.version) stored = { version, value };
    host.observe("copy", () => ({ version, latest: stored.version }));
    socket.send(from, { type: "copied", value, version, client });
  };
  const socket = host.net.open({ port: BACKUP.port, codec: jsonCodec(), onMessage });
}

/** Each operation has its own port, so that a late reply cannot complete another one. Port 0 may repeat a port. */
export function client(host) {
  let port = 10_000;
  const invoke = ({ f, value }) =>
    new Promise((resolve) => {
      const finish = (outcome) => {
        timer.cancel();
        socket.close();
        resolve(outcome);
      };
      const timer = host.timers.after(300_000, () => finish({ type: "info", error: "timeout" }));
      const onMessage = (reply) => finish({ type: "ok", value: reply.value });
      const socket = host.net.open({ port: port++, codec: jsonCodec(), onMessage });
      socket.send(PRIMARY, { type: f, value });
    });
  return { invoke };
}
