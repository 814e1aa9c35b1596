/** Recognises test files by the usual conventions. That is a guess, so it may choose runs but must decide no ticket. */

const SOURCE =
  /\.([cm]?[jt]sx?|py|rb|go|rs|php|java|kt|scala|[cf]s|swift|dart|exs|lua|c|cc|cpp|(ba)?sh|bats|pl|t)$/;
const TEST_NAME = /(^|\/)test[_-][^/]*$|(^|[/._-])(tests?|test-d|spec)\.\w+$|(Tests?|Spec)\.\w+$/;
const TEST_FOLDER = /(^|\/)(t|tests?|specs?|__tests__)\//i;

/** Whether the file's own name says that it holds tests, as `a.test.ts` and `test_a.py` do. */
export const hasTestName = (path: string): boolean => SOURCE.test(path) && TEST_NAME.test(path);

/** Also true of any source file in a folder of tests, which may be a helper. */
export const isTestFile = (path: string): boolean =>
  hasTestName(path) || SOURCE.test(path) && TEST_FOLDER.test(path);
