/** Combines what `init` detects in the project with what the host requires of the branch. */
import type { HostedSettings } from "../hosts/suggest.ts";
import type { DetectedSettings } from "./detect.ts";

type HostedCheck = NonNullable<HostedSettings["check"]>;

export interface InitialSettings extends Omit<DetectedSettings, "verify"> {
  readonly verify: readonly (DetectedSettings["verify"][number] | HostedCheck)[];
}

/** @param isChosen the user named the local check, so it stays even if the host's CI tests the project */
export function initialSettings(
  detected: DetectedSettings,
  hosted: HostedCheck | null,
  isChosen: boolean,
): InitialSettings {
  if (hosted === null) return detected;
  const { verify, regenerate } = detected;
  return isChosen || hosted.checks.length === 0
    ? { requires: "0.3", ...detected, verify: [...verify, hosted] }
    : { requires: "0.3", verify: [hosted], ...(regenerate && { regenerate }) };
}
