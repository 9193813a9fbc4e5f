/** The version of this package; tidy checks that package.json says the same. */
export const VERSION = '0.3.0';
