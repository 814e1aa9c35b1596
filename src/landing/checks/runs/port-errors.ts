/** Recognizes failures that a server on this machine, or a missing one, may have caused. That only earns a control run. */

const PORT_ERROR = new RegExp(
  [
    "EADDRINUSE",
    "ECONNREFUSED",
    "address (is )?(already )?in use",
    "connection[ _]?refused",
    // Vite and Docker
    "port (\\d+ )?is (already )?(in use|allocated)",
    // Playwright
    ":\\d+\\S{0,200} is already used",
    // curl
    "failed to connect to \\S{1,200} port \\d",
  ].join("|"),
  "i",
);

export const reportsPortError = (output: string): boolean => PORT_ERROR.test(output);
