/** The `Deployment` through which episodes control an application on simulated hosts. */
import type { Store } from "../../servers/store.ts";
import { STATE_RESET } from "../../sim/channel.ts";
import type { Control } from "../../sim/control.ts";
import type { Program } from "../../sim/host.ts";
import { isServer } from "../definition.ts";
import type { Deployment } from "../episodes/deployment.ts";
import { storesOf } from "../episodes/stores.ts";
import type { Tap } from "../episodes/tap.ts";
import { exchange } from "../flows/exchange.ts";
import { isSetup, type Step } from "../flows/flow.ts";
import type { HttpRequest, Pending } from "../flows/http.ts";
import { runSql, type SqlContext } from "../flows/sql.ts";
import { isJob, JobSteps } from "../jobs/job-steps.ts";
import type { Jobs } from "../jobs/jobs.ts";
import type { Node } from "../layout.ts";
import { SimulatedPace } from "./pace.ts";
import type { Supervisor } from "./supervisor.ts";

export type SimulatedParts = SqlContext & {
  readonly control: Control;
  readonly jobs: Jobs;
  readonly jobNames: readonly string[];
  /** Returns the program for a temporary second replica of a node. Null if the scenario allows no such replica. */
  readonly spareOf: ((node: Node) => Program) | null;
  readonly tap: Tap;
  readonly settleUs: number;
  readonly hasInvariants: boolean;
};

export class SimulatedDeployment implements Deployment {
  readonly jobSteps: JobSteps;
  readonly pace: SimulatedPace;
  readonly setSpare?: (step: Step | null) => void;
  readonly #parts: SimulatedParts;
  /** The nodes that run programs, including the temporary second replica while it runs. */
  #nodes: readonly Node[];

  constructor(parts: SimulatedParts) {
    this.#parts = parts;
    this.#nodes = parts.layout.programs;
    this.jobSteps = new JobSteps(parts);
    this.pace = new SimulatedPace(parts, this.jobSteps);
    if (parts.spareOf !== null) this.setSpare = (step) => this.#setSpare(step);
    parts.tap.eventUs = () => parts.control.nowUs;
  }

  get hasInvariants(): boolean {
    return this.#parts.hasInvariants;
  }

  get programs(): string[] {
    return this.#nodes.map(({ name }) => name);
  }

  get servers(): string[] {
    return this.#parts.layout.nodes.filter(({ definition }) => isServer(definition)).map(({ name }) => name);
  }

  get outside(): Supervisor["outside"] {
    return this.#parts.supervisor.outside;
  }

  get pending(): string {
    return this.#parts.supervisor.pending;
  }

  get isUp(): boolean {
    const { control, supervisor, tap } = this.#parts;
    return (
      supervisor.isReady &&
      this.#nodes.every(({ name, port }) => (port === null ? control.stateOf(name) === "up" : tap.listening.has(name)))
    );
  }

  watch(...[onCrash, onDown]: Parameters<Deployment["watch"]>): void {
    const { control, supervisor } = this.#parts;
    supervisor.onEnd = onCrash;
    control.onLifecycle((name) => {
      if (control.stateOf(name) === "down" && this.programs.includes(name)) onDown(name);
    });
  }

  stores(context: Parameters<Deployment["stores"]>[0]): Store[] {
    const { layout, supervisor, tap } = this.#parts;
    return storesOf(context, layout, supervisor, (name) => tap.files.get(name)!);
  }

  replicasOf(step: Step): string[] {
    return this.#nodesOf(step).map(({ name }) => name);
  }

  send(step: Step, request: HttpRequest, replica: number): Pending {
    const { layout, timeoutUs, settleUs } = this.#parts;
    const nodes = isSetup(step) ? layout.nodes : this.#nodesOf(step);
    const { name, port } = nodes[this.jobSteps.isOverlap ? 0 : replica % nodes.length]!;
    if (isJob(step)) return this.jobSteps.send(name);
    const pending = isSetup(step)
      ? { response: runSql(this.#parts, step, request), abort: () => {} }
      : exchange({ ...this.#parts, timeoutUs: timeoutUs + settleUs }, { host: name, port: port! }, request);
    this.jobSteps.during(pending);
    return pending;
  }

  kill(names: readonly string[]): Promise<void> {
    return this.#outsideOfHosts(names, (name) => this.#parts.control.kill(name));
  }

  boot(names: readonly string[], isFresh: boolean): Promise<void> {
    const { control, host } = this.#parts;
    if (isFresh && this.hasInvariants) host.observe(STATE_RESET, () => ({}));
    return this.#outsideOfHosts(names, (name) => control.stateOf(name) === "down" && control.boot(name));
  }

  #outsideOfHosts(names: readonly string[], act: (name: string) => void): Promise<void> {
    this.#parts.control.after(0, () => names.forEach(act));
    this.jobSteps.isRecovering = false;
    return this.#parts.host.timers.sleep(10_000);
  }

  #nodesOf({ to = this.#parts.layout.front.group }: Step): Node[] {
    return this.#nodes.filter(({ group }) => group === to);
  }

  #setSpare(step: Step | null): void {
    const { control, layout, spareOf } = this.#parts;
    const node = step === null ? this.#nodes.at(-1)! : this.#nodesOf(step)[0]!;
    const name = `${node.group}-spare`;
    control.after(0, () => {
      if (!control.hosts.some((each) => each.name === name))
        control.addHost({ name, program: spareOf!({ ...node, name }) });
      if (step === null) control.kill(name);
      else control.boot(name);
      this.#nodes = [...layout.programs, ...(step === null ? [] : [{ ...node, name }])];
    });
  }
}
