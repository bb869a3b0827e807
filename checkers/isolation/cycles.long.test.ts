/** That the search for cycles takes a time in proportion to the history. A recursion would exhaust the stack. */
import { expect, it } from "vitest";
import { type Edge, typesOf } from "./cycles.fixture.ts";
import { RW, WW } from "./types.ts";

const SIZE = 100_000;

it(`a ring of ${SIZE} anti-dependencies is G2-item, and one among dependencies makes it G-single`, () => {
  const ring: Edge[] = [];
  for (let i = 0; i < SIZE; i += 1) ring.push([i, (i + 1) % SIZE, RW]);
  expect(typesOf(SIZE, ring)).toEqual(["G2-item"]);
  const single = ring.map(([from, to], i): Edge => [from, to, i === 7 ? RW : WW]);
  expect(typesOf(SIZE, single)).toEqual(["G-single-item"]);
});

it(`one G-single in a sea of G2-item is found among ${SIZE} transactions`, () => {
  const edges: Edge[] = [];
  for (let i = 0; i + 1 < SIZE; i += 1) edges.push([i, i + 1, WW]);
  // Anti-dependencies that lead forward close nothing; pairs of them at each end lead back by two steps in a row.
  for (let i = 0; i + 3 < SIZE; i += 3) edges.push([i + 1, i + 2, RW]);
  for (let i = SIZE; i < SIZE + 1000; i += 1) edges.push([i - SIZE + SIZE / 2, i, RW], [i, i - SIZE + 10, RW]);
  expect(typesOf(SIZE + 1000, edges)).toEqual(["G2-item"]);
  expect(typesOf(SIZE + 1000, [...edges, [SIZE - 1, 0, RW]])).toEqual(["G-single-item"]);
});
