/** Checks of arguments. The simulated and the production host share them, so that both refuse the same mistakes. */
import type { Connection, File, Net, PlainData } from "./host.ts";

const PORT_MAX = 65_535;

/** Throws a RangeError that names the field, the bounds and what was found. */
export function assertInteger(value: number, min: number, max: number, name: string): void {
  if (Number.isInteger(value) && value >= min && value <= max) return;
  throw new RangeError(`${name} must be an integer from ${min} to ${max}; found ${value}.`);
}

export function isPort(port: number): boolean {
  return Number.isInteger(port) && port >= 1 && port <= PORT_MAX;
}

export function assertDelay(delayUs: number): void {
  if (delayUs >= 0 && Number.isInteger(delayUs)) return;
  throw new RangeError(`timers.after(${delayUs}): the delay must be an integer number of microseconds from 0 on`);
}

export function assertBytes(value: unknown, name: string): void {
  if (!isBytes(value)) throw bytesError(value, name);
}

/** The details of a log record. The simulator reads them only for a trace, so they must not crash production either. */
export function logDetails(details: (() => PlainData) | undefined): PlainData | undefined {
  try {
    return typeof details === "function" ? details() : details;
  } catch (error) {
    return { detailsError: String(error) };
  }
}

/** Like the other wrappers here, it returns plain functions, which a program may spread or pass as callbacks. */
export function checkedNet(net: Net): Net {
  return {
    open: (options) => {
      assertInteger(options.port, 0, PORT_MAX, "port");
      return net.open(options);
    },
    listen: (port, accept, options) => {
      assertInteger(port, 0, PORT_MAX, "port");
      return net.listen(port, accept, options && withCounts(options, [], ["backlogMax"]));
    },
    connect: (to, handlers, options) => net.connect(to, handlers, options && withCounts(options, [], ["timeoutUs"])),
  };
}

export function checkedConnection(connection: Connection): Connection {
  return {
    local: connection.local,
    remote: connection.remote,
    write: (bytes) => {
      assertBytes(bytes, "The data of connection.write");
      return connection.write(bytes);
    },
    end: () => connection.end(),
    reset: () => connection.reset(),
    pause: () => connection.pause(),
    resume: () => connection.resume(),
    close: () => connection.close(),
    setKeepAlive: (options) =>
      connection.setKeepAlive(options === null ? null : withCounts(options, ["idleUs", "intervalUs", "probesMax"])),
  };
}

/** `mustCopy`: a write would read its bytes only later, when the caller may have reused them. */
export function checkedFile(file: File, mustCopy: () => boolean): File {
  const own = (bytes: Uint8Array): Uint8Array => (mustCopy() ? new Uint8Array(bytes) : bytes);
  const refuse = (value: unknown): Promise<never> => Promise.reject(bytesError(value, `The data for ${file.path}`));
  return {
    ...file,
    write: (offset, bytes) => (isBytes(bytes) ? file.write(offset, own(bytes)) : refuse(bytes)),
    writeAndSync: (offset, bytes) => (isBytes(bytes) ? file.writeAndSync(offset, own(bytes)) : refuse(bytes)),
    append: (bytes) => (isBytes(bytes) ? file.append(own(bytes)) : refuse(bytes)),
  };
}

/** The named options must be positive. Fractions are rounded up, and Infinity becomes the largest integer. */
function withCounts<T extends object>(options: T, required: (keyof T)[], optional: (keyof T)[] = []): T {
  const counts = [...required, ...optional.filter((name) => (options[name] ?? null) !== null)].map((name) => {
    const count = Math.min(Math.ceil(options[name] as number), Number.MAX_SAFE_INTEGER);
    assertInteger(count, 1, Number.MAX_SAFE_INTEGER, String(name));
    return [name, count];
  });
  return { ...options, ...Object.fromEntries(counts) };
}

const tagOf = (value: unknown): string => Object.prototype.toString.call(value).slice("[object ".length, -1);

/** An array from another realm is no instance of this one's class. */
const isBytes = (value: unknown): boolean => value instanceof Uint8Array || tagOf(value) === "Uint8Array";

function bytesError(value: unknown, name: string): TypeError {
  return new TypeError(`${name} must be a Uint8Array; found ${tagOf(value)}. For text, use TextEncoder.`);
}
