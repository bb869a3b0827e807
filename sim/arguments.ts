/**
 * Validates the arguments of `Host` methods. The simulated host and the production host share these checks, so that
 * both reject the same mistakes.
 */
import type { Connection, File, Net, PlainData } from "./host.ts";

const PORT_MAX = 65_535;

/**
 * Throws a RangeError unless `value` is an integer from `min` to `max`. The message gives `name`, the bounds and the
 * value.
 */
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

/**
 * Evaluates the details of a log record, and catches errors. The simulator evaluates details only in traced runs, so an
 * error in them can go unnoticed and must not crash production.
 */
export function logDetails(details: (() => PlainData) | undefined): PlainData | undefined {
  try {
    return typeof details === "function" ? details() : details;
  } catch (error) {
    return { detailsError: String(error) };
  }
}

/**
 * Wraps a `Net` with argument checks. The wrapper's methods do not use `this`, so a program may spread them or pass
 * them as callbacks.
 */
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

/**
 * Wraps a `File` with checks of the data that is written. `mustCopy` returns true if a write must copy its bytes first,
 * because it would read them only later, when the caller may have reused the buffer.
 */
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

/**
 * Returns the options with the named ones converted to positive integers, or throws a RangeError. Fractions are rounded
 * up, and Infinity becomes the largest safe integer.
 */
function withCounts<T extends object>(options: T, required: (keyof T)[], optional: (keyof T)[] = []): T {
  const counts = [...required, ...optional.filter((name) => (options[name] ?? null) !== null)].map((name) => {
    const count = Math.min(Math.ceil(options[name] as number), Number.MAX_SAFE_INTEGER);
    assertInteger(count, 1, Number.MAX_SAFE_INTEGER, String(name));
    return [name, count];
  });
  return { ...options, ...Object.fromEntries(counts) };
}

const tagOf = (value: unknown): string => Object.prototype.toString.call(value).slice("[object ".length, -1);

/**
 * True if the value is a Uint8Array. The tag is checked too, because `instanceof` fails for an array from another
 * realm.
 */
const isBytes = (value: unknown): boolean => value instanceof Uint8Array || tagOf(value) === "Uint8Array";

function bytesError(value: unknown, name: string): TypeError {
  return new TypeError(`${name} must be a Uint8Array; found ${tagOf(value)}. For text, use TextEncoder.`);
}
