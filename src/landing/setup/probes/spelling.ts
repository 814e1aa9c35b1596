/** How a check mentions `$AGENTQ_FAILED`, and what remains of that in a whole run, where it is empty. */

export const FAILED_FILES = "$AGENTQ_FAILED";

export const unlessProbing = (command: string): string =>
  `if [ -z "${FAILED_FILES}" ]; then ${command}; fi`;

/** Whether {@link inWholeRun} would find the end of this command in a guard. */
export const canGuard = (command: string): boolean => !/[;\n]/.test(command);

const GUARDS = [
  /\bif \[ -z "\$AGENTQ_FAILED" \]; then ([^;\n]+); fi\b/g,
  /\{ \[ -n "\$AGENTQ_FAILED" \] \|\| ([^;\n]+); \}/g,
];
const OPERAND = /( --)? \$AGENTQ_FAILED(?=[\s;&|)]|$)/g;

export const inWholeRun = (script: string): string =>
  GUARDS.reduce((text, guard) => text.replace(guard, "$1"), script).replace(OPERAND, "");
