/** The settings of a node as the metadata keeps them. `node-settings.ts` compares and encodes them. */

export type Guard = 'logins' | 'acls' | 'deny-by-default';
/** How a node protects the cluster, and what it does if it lacks that protection. */
export const GUARDS: Readonly<Record<Guard, string>> = {
  logins: 'does not require logins',
  acls: 'does not enforce ACLs',
  'deny-by-default': 'allows everything on resources without ACLs',
};

export type SettingValues = Readonly<Record<string, string>>;

/** What a port grants without credentials, in rising order: nothing, access from loopback, what ACLs allow, everything. */
export const ACCESS_LEVELS = ['none', 'local', 'acls', 'full'] as const;
export type AccessLevel = (typeof ACCESS_LEVELS)[number];
/** By the name of each port that the node serves. */
export type PortAccess = Readonly<Record<string, AccessLevel>>;

/** By kind of state, in bytes: the limits that a node's other kinds have pushed below their share. */
export type LoweredLimits = Readonly<Record<string, number>>;

export interface ReportedSettings {
  /** The settings that must agree, without those that have their default. */
  readonly values: SettingValues;
  /** The retention settings that are set, also to their default. */
  readonly retention: SettingValues;
  readonly guards: readonly Guard[];
  readonly anonymous: PortAccess;
  /** Its memory for the state that clients create. Absent: unknown. */
  readonly stateBytes?: number;
}

export interface NodeSettings extends ReportedSettings {
  /** Retention settings that it has left unset since it joined nodes that set them. Its default does not count for these. */
  readonly follows: readonly string[];
  /** Settings in which it has differed from every member since it joined. */
  readonly differs: readonly string[];
  /** Absent: there are none. */
  readonly loweredLimits?: LoweredLimits;
}
