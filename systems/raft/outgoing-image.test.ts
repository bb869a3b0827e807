import { afterEach, expect, test, vi } from "vitest";
import { configurationOf } from "./configuration.ts";
import { OutgoingImage } from "./outgoing-image.ts";
import { markerOf } from "./stored-state.ts";

const marker = markerOf({ index: 5, term: 1 }, { appliedHash: 0, configuration: configurationOf([1]) });
const timers = {
  after: (_us, work) => setTimeout(work, 1),
  sleep: () => new Promise((resolve) => setTimeout(resolve, 1)),
};

afterEach(() => vi.useRealTimers());

test("a transfer that ends at any step closes its image once, after the last read", async () => {
  vi.useFakeTimers();
  for (let steps = 0, isDone = false; !isDone; steps++) {
    let readers = 0;
    const readersAtClose = [];
    const image = {
      async *read() {
        readers++;
        try {
          for (let i = 0; i < 3; i++) yield new Uint8Array(40);
        } finally {
          readers--;
        }
      },
      close: () => readersAtClose.push(readers),
    };
    const outgoing = new OutgoingImage({ timers, marker, image, chunkBytes: 32 });
    outgoing.request(64, () => {
      isDone = true;
    });
    await vi.advanceTimersByTimeAsync(steps);
    outgoing.close();
    await vi.runAllTimersAsync();
    expect(readersAtClose, `after ${steps} steps`).toEqual([0]);
  }
});
