/** The size of a sweep: `few` in the tests, and `full` in `npm run soak`, which runs each test file that imports this. */
export function sweep<Size>(few: Size, full: Size): Size {
  return process.env["SEEDBED_SOAK"] === "1" ? full : few;
}
