/** Returns the keys in the order given. No merge depends on the order of a hash table any more. */
export function hashOrder(keys: Iterable<string>): string[] {
  return [...keys];
}
