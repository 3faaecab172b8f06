// Return a `Math.random`: SplitMix64, seeded with an FNV-1a hash. A change here would change the bytes of retries.
(seed) => {
  const mask = 0xffffffffffffffffn;
  let state = 0xcbf29ce484222325n;
  for (const character of seed) state = (state ^ BigInt(character.codePointAt(0))) * 0x100000001b3n & mask;
  return () => {
    let bits = state = state + 0x9e3779b97f4a7c15n & mask;
    bits = (bits ^ bits >> 30n) * 0xbf58476d1ce4e5b9n & mask;
    bits = (bits ^ bits >> 27n) * 0x94d049bb133111ebn & mask;
    return Number((bits ^ bits >> 31n) >> 11n) / 2 ** 53;
  };
}
