/** Orders seeds by their prefix, and then numerically by their trailing number, if they have one. */
export function compareSeeds(x: string, y: string): number {
  const split = (seed: string): [string, number] => {
    const match = /^(.*?)(\d{1,15})$/.exec(seed);
    return match === null ? [seed, -1] : [match[1]!, Number(match[2])];
  };
  const [baseX, numberX] = split(x);
  const [baseY, numberY] = split(y);
  if (baseX !== baseY) return baseX < baseY ? -1 : 1;
  return numberX - numberY || (x < y ? -1 : x > y ? 1 : 0);
}
