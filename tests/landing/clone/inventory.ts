/** Inventories written by hand. */
export const claims = (facts = {}) => ({
  usual: "main",
  line: null,
  tracked: null,
  isDefaultNamed: false,
  originHead: "main",
  rivalOfLine: null,
  served: [],
  held: [],
  continued: null,
  upstream: null,
  ...facts,
});

export const held = (facts = {}) => ({
  name: "t1",
  label: "task 1",
  branch: "release",
  isOwn: true,
  hasHome: false,
  arrival: "other",
  isCovered: false,
  ...facts,
});

export const commit = (oid, { source = "here", wasCheckedOut = false, ...facts } = {}) => {
  const arrival = {
    wasCheckedOut,
    merges: facts.merges ?? [],
    isOnUsual: facts.isOnUsual ?? false,
  };
  return {
    oid,
    original: { oid, source: { is: source }, ...arrival },
    ...arrival,
    isMerge: false,
    isCleanMerge: false,
    isByUser: source !== "fetched",
    isFetched: source === "fetched",
    isSubmitted: false,
    ...facts,
  };
};
