/**
 * The child process that builds a template (the databases' contents after the setup). It reads a TemplateRequest as
 * JSON on stdin. It writes no manifest if a server could not serve the setup, which a later run then reports.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import { withNodeEngine } from "../../runtime/engine/engine.ts";
import { runAs } from "../../runtime/guards/guards.ts";
import { ancestorsOf, isInPackages } from "../../runtime/files/paths.ts";
import { touchedPaths } from "../../runtime/guests/project/touched.ts";
import { UNDECIDED } from "../../runtime/engine/undecided.ts";
import { SERVERS } from "../../servers/kinds.ts";
import { Control, EPOCH_US } from "../../sim/control.ts";
import type { Net, Program } from "../../sim/host.ts";
import { hostWith } from "./connections.ts";
import { fileOf, isServer, isReal, realServerOf } from "../definition.ts";
import { Layout } from "../layout.ts";
import { Supervisor } from "./supervisor.ts";
import { hashOfPaths, MANIFEST, type Manifest, SETUP_HOST, type TemplateRequest } from "./template.ts";

/**
 * How much earlier than a normal run the setup's clock starts, so that the timestamps of seeded rows lie in the past.
 */
const EARLIER_US = 3_600_000_000;
const STEP_US = 100_000;
const SETUP_US_MAX = 60_000_000;
const EVENTS_MAX = 20_000_000;

const { hosts, setup, folder } = JSON.parse(fs.readFileSync(0, "utf8")) as TemplateRequest;
const layout = new Layout(hosts);
const installed = layout.nodes.filter(({ definition }) => isReal(definition)).map(({ name }) => name);

/**
 * Runs up to `count` setup steps, and saves the servers' data if all of them can be part of a template. Returns null if
 * a server could not serve a step.
 */
function runSteps(count: number): Promise<Pick<Manifest, "steps" | "programs"> | null> {
  return withNodeEngine({}, async (engine) => {
    const clocks = { epochUs: EPOCH_US - EARLIER_US };
    const control = new Control({ seed: "setup", engine, clocks, eventsMax: EVENTS_MAX, supervisorDelayUs: 1_000 });
    const supervisor = new Supervisor(layout, setup.slice(0, count), {});
    let steps = 0;
    let isOver = false;
    let isPure = true;
    let isRefused = false;
    control.world.onObservation(UNDECIDED, () => {
      isRefused = true;
    });
    const watched =
      (program: Program): Program =>
      (host) => {
        // Each setup step runs in a boot of its own, so check here whether the previous step failed or changed anything
        // but the installed servers.
        isOver ||=
          !isPure || control.host(SETUP_HOST).disk.usedBytes > 0 || supervisor.stepsDone < host.boot.incarnation - 1;
        if (!isOver) steps = supervisor.stepsDone;
        isOver ||= steps === count;
        const connect: Net["connect"] = (to, handlers, options) => {
          isPure &&= installed.includes(to.host);
          return host.net.connect(to, handlers, options);
        };
        return isOver ? undefined : program(hostWith(host, { net: { ...host.net, connect } }));
      };
    for (const node of layout.nodes.filter(({ name, definition }) => name === SETUP_HOST || isServer(definition))) {
      const program = supervisor.programOf(node);
      control.addHost({ name: node.name, program: node.name === SETUP_HOST ? watched(program) : program });
    }
    for (const { name } of control.hosts) control.boot(name, true);
    while (!isOver && !isRefused && control.nowUs < SETUP_US_MAX)
      if ((await control.run(control.nowUs + STEP_US)) === "events-max") break;
    if (isRefused) return null;
    if (steps === count)
      for (const { name, definition } of layout.nodes)
        runAs(null, () => realServerOf(definition)?.saveImage(name, path.join(folder, name)));
    const titles = Object.values(SERVERS).map(({ title }) => title);
    const programs = [...control.world.programs].filter(([name]) => !titles.includes(name));
    const scripts = setup
      .slice(0, count)
      .map(fileOf)
      .filter((file) => file.endsWith(".sql"));
    const ofScripts =
      scripts.length === 0 ? {} : { "the .sql files of the setup": runAs(null, () => hashOfPaths(scripts)) };
    return { steps, programs: { ...Object.fromEntries(programs), ...ofScripts } };
  });
}

let made = await runSteps(setup.length);
// A step that cannot be part of the template may have changed the data, so run the setup again without it.
for (let count = setup.length; made !== null && made.steps > 0 && made.steps < count; ) {
  count = made.steps;
  made = await runSteps(count);
}
if (made !== null) {
  const read = [...touchedPaths, ...setup.map(fileOf)];
  const folders = read.filter((file) => !isInPackages(file)).flatMap((file) => ancestorsOf(path.dirname(file)));
  const settings = folders.flatMap((each) => ["package.json", "tsconfig.json"].map((name) => path.join(each, name)));
  const files = [...new Set([...read, ...settings])];
  fs.writeFileSync(
    path.join(folder, MANIFEST),
    JSON.stringify({ ...made, files, hash: hashOfPaths(files) } satisfies Manifest),
  );
}
