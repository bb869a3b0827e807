/** The `Deployment` through which episodes control an application that runs as real processes. */
import type { ServerNode } from "../../servers/kind.ts";
import { SERVERS, type ServerName } from "../../servers/kinds.ts";
import type { Store, StoreContext } from "../../servers/store.ts";
import type { Deployment } from "../episodes/deployment.ts";
import { withUniqueNames } from "../episodes/stores.ts";
import { isSetup, routeOfStep, type Step } from "../flows/flow.ts";
import { type HttpRequest, type Pending, sendHttp } from "../flows/http.ts";
import { signed } from "../flows/signature.ts";
import { NO_DATABASE, responseOfSql } from "../flows/sql.ts";
import { kindsOf, type Launch, type Processes } from "./definition.ts";
import { Programs } from "./programs.ts";
import { REQUEST_US_MAX, RealPace } from "./real-pace.ts";
import { RealTap } from "./real-tap.ts";
import { type Prepared, Stack } from "./stack.ts";

export class RealDeployment implements Deployment {
  readonly tap: RealTap = new RealTap();
  readonly stack: Stack;
  readonly pace: RealPace;
  readonly processes: Programs;
  readonly servers: readonly ServerName[];
  readonly pending: string = "The application did not start.";

  constructor(launch: Launch & Pick<Processes, "recovery" | "settle">, prepared: Prepared) {
    this.stack = new Stack(launch, prepared, this.tap);
    this.pace = new RealPace(this.stack, this.tap, launch);
    this.processes = new Programs(this.stack);
    this.servers = kindsOf(launch);
  }

  get programs(): string[] {
    return this.processes.names;
  }

  get isUp(): boolean {
    return this.processes.all.every(({ state }) => state === "up");
  }

  watch(...[onCrash, onDown]: Parameters<Deployment["watch"]>): void {
    Object.assign(this.processes, { onCrash, onDown });
  }

  stores(context: StoreContext): Store[] {
    const owners = new Map<string, string>();
    const onLarge = (word: string): void => void this.pace.large.add(word.toLowerCase());
    return this.servers.map((kind) =>
      withUniqueNames(SERVERS[kind].store!({ ...context, onLarge }, this.#nodeOf(kind)), kind, owners),
    );
  }

  replicasOf(): string[] {
    return this.processes.all.flatMap(({ name, servesHttp }) => (servesHttp ? [name] : []));
  }

  send(step: Step, request: HttpRequest, replica: number): Pending {
    const { host, launch } = this.stack;
    if (isSetup(step)) {
      const kind = this.servers.find((each) => SERVERS[each].execute !== undefined);
      this.tap.onTraffic();
      const response = responseOfSql({ host, timeoutUs: REQUEST_US_MAX }, request, async (params) =>
        kind ? SERVERS[kind].execute!(host, this.#nodeOf(kind), step.sql!, params) : { error: NO_DATABASE },
      );
      return { response, abort: () => {} };
    }
    const replicas = this.processes.all.filter(({ servesHttp }) => servesHttp);
    const { name, port } = replicas[replica % replicas.length]!;
    const { sign } = request;
    const secret = sign && launch.env?.[sign.secret];
    if (sign !== undefined && secret === undefined) {
      const error = `env has no variable ${sign.secret} to sign with`;
      return { response: Promise.resolve({ status: null, error, isSent: false }), abort: () => {} };
    }
    this.tap.listening.add(name);
    this.tap.sender = step;
    const whole = sign === undefined ? request : signed(request, sign, secret!, Date.now());
    return this.pace.timed(routeOfStep(step), sendHttp(host, { host: name, port }, whole, REQUEST_US_MAX));
  }

  /**
   * Kills the named programs. A named server keeps running, but the proxy closes its connections and refuses new ones.
   */
  kill(names: readonly string[]): Promise<void> {
    // Messages that a program sends while it restarts must not be attributed to a step.
    this.tap.sender = undefined;
    for (const name of this.servers) if (names.includes(name)) this.stack.proxy.down.add(name);
    return this.processes.kill(names);
  }

  boot(names: readonly string[], isFresh: boolean): Promise<void> {
    for (const name of names) this.stack.proxy.down.delete(name);
    return this.processes.boot(names, isFresh);
  }

  #nodeOf(kind: ServerName): ServerNode {
    const { address } = this.stack.servers.get(kind)!;
    return { address, definition: { engine: "installed" }, environments: [{}], isStandalone: true };
  }
}
