/** The feature whose level 1 makes all nodes switch to store format 4, which releases before 0.4.0 cannot open. */
export const storeFeature = { name: 'samsa.store.version', level: 1 } as const
