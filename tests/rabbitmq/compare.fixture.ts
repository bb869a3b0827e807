/** Plays a script against the emulator, and then against the real broker, which must reply alike at each step. */
import { expect } from "vitest";
import { restart, Session, type Step, simulated, type Wire } from "./session.fixture.ts";

/** It yields how the broker must be restarted. */
export type Script = (session: Session) => AsyncGenerator<"stop" | "kill">;

export function emulated(script: Script): Promise<Step[]> {
  return simulated(async (wire, control) => {
    const session = new Session(wire);
    for await (const how of script(session)) {
      await restart(wire, control, how);
      await session.observe(how);
    }
    return session.steps;
  });
}

/** Yields whenever it needs a restart. Throws at the first difference. */
export async function* compared(script: Script, expected: readonly Step[], wire: Wire) {
  const session = new Session(wire, expected, ({ steps }) => {
    const context = steps.slice(-12).map(({ sent }) => sent);
    const [own, real] = [expected[steps.length - 1], steps.at(-1)].map((step) => comparable(step, session));
    expect(own, context.join("\n")).toEqual(real);
  });
  for await (const how of script(session)) {
    yield how;
    await wire.until(() => Object.values(session.clients).every(({ isEnded }) => isEnded));
    await session.observe(how);
  }
  expect(session.steps.length).toBe(expected.length);
}

/** The text of a frame error has Erlang's terms for the bytes. */
function comparable({ events: all, queues }: Step, { ignored }: Session) {
  const events = all.map((event) => Object.fromEntries(Object.entries(event).filter(([name]) => !ignored.has(name))));
  return {
    queues,
    events: events.map((event) => (event.code === 501 ? { at: event.at, name: event.name, code: 501 } : event)),
  };
}
