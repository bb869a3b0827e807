/**
 * Lets script commands use a notes directory that another process has open. Only one process can open a directory, so
 * that process runs their requests, which it receives through a Unix socket in the directory. A connection carries one
 * request and one reply.
 */
import { once } from "node:events";
import * as fs from "node:fs";
import * as net from "node:net";
import * as path from "node:path";
import { StartError } from "../../../runtime/real/errors.ts";
import { DecodeError } from "../../kit/decode-error.ts";
import { seal, unseal, withVersion } from "../../kit/sealed.ts";
import { TEXT } from "../../kit/shape.ts";
import { StorageError } from "../../storage/store.ts";
import { FORMAT_VERSION } from "../change.ts";
import { type Notebook, NotebookError } from "../notebook.ts";
import { perform, type Request } from "./requests.ts";

type Reply = { readonly output?: string; readonly refusal?: string; readonly failure?: string };

const SOCKET = "control.socket";
const SOCKET_PATH_BYTES_MAX = 100;
const MESSAGE = withVersion(FORMAT_VERSION, TEXT);
const MESSAGE_BYTES_MAX = 268_435_456;
const SILENCE_MS_MAX = 60_000;

/**
 * Serves script requests on the directory's Unix socket. The caller must hold the directory's lock. Resolves with a
 * function that stops serving and waits for the requests in progress.
 */
export async function serveRequests(directory: string, notebook: Notebook): Promise<() => Promise<void>> {
  const server = net.createServer({ allowHalfOpen: true }, (socket) => {
    socket.on("error", () => {});
    void receive<Request>(socket)
      .then((request) => perform(notebook, request))
      .then((output): Reply => ({ output }), replyOf)
      .then((reply) => socket.end(seal(MESSAGE, JSON.stringify(reply))));
  });
  const { file, release } = socketIn(directory);
  // Make the socket inaccessible to other users, even if they can access the directory.
  const mask = process.umask(0o077);
  try {
    fs.rmSync(file, { force: true });
    server.listen(file);
  } finally {
    process.umask(mask);
  }
  // Ignore a failure to listen: some file systems do not support sockets. Scripts then report that the directory is in
  // use.
  await once(server, "listening").catch(() => undefined);
  return () => new Promise<void>((resolve) => server.close(() => resolve())).finally(release);
}

/**
 * Sends a request to the process that has the directory open, and returns its output. Returns null if no process serves
 * the directory. Rejects with NotebookError or StartError.
 */
export async function forward(directory: string, request: Request): Promise<string | null> {
  if (!fs.existsSync(path.join(directory, SOCKET))) return null;
  const { file, release } = socketIn(directory);
  const socket = net.connect(file);
  try {
    await once(socket, "connect");
  } catch {
    return null;
  } finally {
    release();
  }
  socket.end(seal(MESSAGE, JSON.stringify(request)));
  const { output, refusal, failure } = await receive<Reply>(socket).catch(
    (error: Error): Reply => ({
      failure: `The process that has ${directory} open did not reply (${error.message}). The command may have taken effect.`,
    }),
  );
  if (output !== undefined) return output;
  throw refusal === undefined ? new StartError("disk", failure!) : new NotebookError(refusal);
}

function replyOf(error: Error): Reply {
  if (error instanceof NotebookError) return { refusal: error.message };
  if (error instanceof StorageError) return { failure: `The notes cannot be saved: ${error.message}` };
  const advice = error instanceof DecodeError ? " Restart the organizer that has the directory open." : "";
  return { failure: `The request failed: ${error.message}${advice}` };
}

async function receive<T>(socket: net.Socket): Promise<T> {
  const chunks: Buffer[] = [];
  socket.setTimeout(SILENCE_MS_MAX, () => socket.destroy(new Error("timeout")));
  socket.on("data", (chunk: Buffer) => {
    chunks.push(chunk);
    if (socket.bytesRead > MESSAGE_BYTES_MAX) socket.destroy(new Error("the message is too long"));
  });
  await once(socket, "end");
  return JSON.parse(unseal(MESSAGE, Buffer.concat(chunks))) as T;
}

/**
 * Returns the path of the directory's control socket, and a function to call when that path is no longer needed. Socket
 * paths have a length limit, so a long path is replaced by one through /proc/self/fd (Linux only).
 */
function socketIn(directory: string): { readonly file: string; readonly release: () => void } {
  const file = path.resolve(directory, SOCKET);
  if (Buffer.byteLength(file) <= SOCKET_PATH_BYTES_MAX) return { file, release: () => {} };
  const descriptor = fs.openSync(directory, "r");
  return { file: `/proc/self/fd/${descriptor}/${SOCKET}`, release: () => fs.closeSync(descriptor) };
}
