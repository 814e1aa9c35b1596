/** Runs a cleanup or other optional step, and returns whether it succeeded. Its error is dropped. */
export function quietly(action: () => unknown): boolean {
  try {
    action();
    return true;
  } catch {
    return false;
  }
}
