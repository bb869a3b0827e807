/** Plays sessions against the installed Postgres in a simulation, with a client that shows replies as short texts. */
import { expect } from "vitest";
import { Control } from "../../../sim/control.ts";
import type { Connection, Host } from "../../../sim/host.ts";
import { withNodeEngine } from "../../../runtime/engine/engine.ts";
import { UNDECIDED, type Undecided } from "../../../runtime/engine/undecided.ts";
import { delayingFront, plainFront } from "../commit-delays.ts";
import { type PostgresEngine, PROGRAMS } from "../guest.ts";
import { Framer, fieldOf, firstValue, message, PROTOCOL_3_0, textsOf, typeOf } from "../wire.ts";

const ADDRESS = { host: "db", port: 5432 };

export class Client {
  readonly received: Buffer[] = [];
  isClosed = false;
  key: Buffer = Buffer.alloc(0);
  connection!: Connection;
  readonly #host: Host;
  #wake = (): void => {};

  constructor(host: Host) {
    this.#host = host;
  }

  async open(parameters: object = {}): Promise<this> {
    const framer = new Framer();
    const onEnd = (): void => {
      this.isClosed = true;
      this.#wake();
    };
    const onData = (bytes: Uint8Array): void => {
      framer.add(bytes);
      for (let next = framer.next(); next !== null; next = framer.next()) {
        if (typeOf(next) === "K") this.key = next.subarray(5);
        this.received.push(next);
      }
      this.#wake();
    };
    this.connection = await this.#host.net.connect(ADDRESS, () => ({ onData, onEnd, onClose: onEnd }));
    this.send(message("", PROTOCOL_3_0, ...Object.entries({ user: "app", database: "app", ...parameters }).flat(), ""));
    await this.until("Z");
    return this;
  }

  send(...messages: Buffer[]): void {
    this.connection.write(Buffer.concat(messages));
  }

  /** Takes the messages up to one of these types. */
  async take(types: string): Promise<Buffer[]> {
    const endOf = (): number => this.received.findIndex((each) => types.includes(typeOf(each))) + 1;
    while (endOf() === 0 && !this.isClosed)
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    return this.received.splice(0, endOf() || Infinity);
  }

  /** The first columns of rows, the tags of other commands, errors, copied rows and notifications. */
  async until(types: string): Promise<string> {
    const texts = (await this.take(types)).flatMap((each) => {
      const type = typeOf(each);
      if (type === "D") return firstValue(each);
      if (type === "E") return `${fieldOf(each, "C")} ${fieldOf(each, "M")}`;
      if (type === "d") return each.toString("latin1", 5).trim();
      if (type === "A") return textsOf(each, 2, 9).join(":");
      return type === "C" ? textsOf(each).filter((tag) => !/^(?:SELECT|SHOW)/.test(tag)) : [];
    });
    return texts.join(" | ");
  }

  query(sql: string): Promise<string> {
    this.send(message("Q", sql));
    return this.until("Z");
  }

  async cancel(): Promise<void> {
    const connection = await this.#host.net.connect(ADDRESS, () => ({ onData: () => {} }));
    connection.write(message("", 80_877_102, this.key));
  }
}

/** Parse, Bind and Execute. */
export function extended(sql: string): Buffer[] {
  return [message("P", "", sql, Buffer.alloc(2)), message("B", "", "", Buffer.alloc(6)), message("E", "", 0)];
}

export type Stage = {
  readonly host: Host;
  readonly connect: (parameters?: object) => Promise<Client>;
  readonly sleep: (ms: number) => Promise<void>;
  readonly nowMs: () => number;
  /** Does something to the server's host, between two events. */
  readonly strike: (fault: (control: Control) => void) => Promise<void>;
};

export type Played<T> = {
  readonly result: T;
  readonly digest: string;
  readonly refusal: string | null;
  readonly leftOut: string[];
};

export function play<T>(
  script: (stage: Stage) => Promise<T>,
  { seed = "play", argv = [] as string[], engine: server = "installed" as PostgresEngine, delaysCommits = false } = {},
): Promise<Played<T>> {
  return withNodeEngine({ isCheckingClaims: true }, async (engine) => {
    const control = new Control({ seed, engine });
    let outcome: PromiseSettledResult<T> | undefined;
    let refusal: string | null = null;
    control.world.onObservation(UNDECIDED, (_host, _incarnation, record) => {
      refusal ??= (record as Undecided).cause;
    });
    const program = async (host: Host): Promise<void> => {
      const sleep = (ms: number): Promise<void> => host.timers.sleep(ms * 1000);
      const strike: Stage["strike"] = (fault) => {
        control.world.schedule(control.nowUs + 1, () => fault(control));
        return sleep(10);
      };
      const connect = (parameters?: object): Promise<Client> => new Client(host).open(parameters);
      await sleep(1);
      [outcome] = await Promise.allSettled([
        script({ host, connect, sleep, strike, nowMs: () => control.nowUs / 1000 }),
      ]);
      // Seedbed's engine has periodic timers, which would run until the limit.
      if (server !== "installed") control.world.pause();
    };
    const front = delaysCommits ? delayingFront : plainFront;
    control.addHost({ name: "db", program: PROGRAMS[server]({ argv }, front), isSupervised: false });
    control.addHost({ name: "app", program });
    for (const name of ["db", "app"]) control.boot(name, true);
    await control.run(3_600_000_000);
    expect(control.world.properties.uncaught).toEqual([]);
    // A server that has given up refuses connections, which says nothing about the cause.
    if (outcome?.status === "rejected")
      throw refusal === null ? outcome.reason : new Error(refusal, { cause: outcome.reason });
    if (outcome === undefined && refusal === null) throw new Error("The script has not ended.");
    const leftOut = [...control.world.properties.leftOut];
    return { result: outcome?.value as T, digest: control.world.digest.hex(), refusal, leftOut };
  });
}

/** Plays twice, and demands the same result and digest. */
export async function replayed<T>(
  script: (stage: Stage) => Promise<T>,
  options?: Parameters<typeof play>[1],
): Promise<T> {
  const first = await play(script, options);
  expect(first.refusal).toBeNull();
  expect(await play(script, options)).toEqual(first);
  return first.result;
}
