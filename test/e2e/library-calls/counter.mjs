/** The state machine of the scripts. */
export const machine = {
  initial: () => ({ total: 0 }),
  apply: (state, { add }) => (state.total += add),
  queries: { total: (state) => state.total },
};
