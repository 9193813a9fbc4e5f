/** The settings of a node as the metadata keeps them. `node-settings.ts` compares and encodes them. */

export type Guard = 'logins' | 'acls' | 'deny-by-default';
export type SettingValues = Readonly<Record<string, string>>;

export interface ReportedSettings {
  /** The settings that must agree, without those that have their default. */
  readonly values: SettingValues;
  /** The retention settings that are set, also to their default. */
  readonly retention: SettingValues;
  readonly guards: readonly Guard[];
}

export interface NodeSettings extends ReportedSettings {
  /** Retention settings that it has left unset since it joined nodes that set them. Its default does not count for these. */
  readonly follows: readonly string[];
  /** Settings in which it has differed from every member since it joined. */
  readonly differs: readonly string[];
}
