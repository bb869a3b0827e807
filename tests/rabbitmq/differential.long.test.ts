/** The emulator against RabbitMQ 4.2.5. All scripts share the two restarts, because the real broker starts slowly. */
import { expect, onTestFinished, test } from "vitest";
import { has } from "../setup/programs.ts";
import { sweep } from "../sweep.ts";
import { compared, emulated } from "./compare.fixture.ts";
import { randomScript } from "./random-script.fixture.ts";
import { realBroker, wireTo } from "./real-broker.fixture.ts";
import { SCRIPTS } from "./scripts.fixture.ts";

const SEEDS = sweep(6, 60);
const STEPS = 120;

test.runIf(has("rabbitmq"))(
  "random and directed commands get the replies and errors of the real broker, also after restarts",
  async () => {
    const broker = await realBroker();
    onTestFinished(broker.remove);
    const scripts = [
      ...Object.entries(SCRIPTS).map(
        ([name, script]) =>
          (session) =>
            script(session, name.replaceAll(" ", "-")),
      ),
      ...Array.from({ length: SEEDS }, (_, i) => (session) => randomScript(session, `seed${i}`, STEPS)),
    ];
    const expected = [];
    for (const script of scripts) expected.push(await emulated(script));
    const seen = expected.flat().flatMap(({ events }) => events.map(({ name, code }) => code ?? name));
    const wanted = [
      312,
      320,
      403,
      404,
      405,
      406,
      501,
      504,
      505,
      530,
      540,
      "basic.cancel",
      "basic.deliver",
      "basic.nack",
    ];
    expect(seen).toEqual(expect.arrayContaining(wanted));

    expect(await broker.start()).toBe("4.2.5");
    const plays = scripts.map((script, i) => compared(script, expected[i], wireTo(broker.port)));
    for (const how of ["stop", "kill", undefined]) {
      for (const { value } of await Promise.all(plays.map((play) => play.next())))
        expect([how, undefined]).toContain(value);
      if (how !== undefined) await broker.restart(how);
    }
  },
);
