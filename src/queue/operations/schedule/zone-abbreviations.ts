/** Time zone abbreviations that are no IANA names, but that Node.js accepts with the meaning that they had in Java 1.1. */

export interface ZoneAbbreviation {
  /** The zone that Node.js uses for it. */
  readonly zone: string;
  /** What it also stands for. */
  readonly other: string;
  /** Most people mean `other`, so a new schedule is refused. */
  readonly isMisleading: boolean;
}

/** Those with one meaning, such as JST, are left out. */
const AMBIGUOUS: ReadonlyMap<string, ZoneAbbreviation> = new Map([
  ['ACT', { zone: 'Australia/Darwin', other: 'Australia/Sydney', isMisleading: false }],
  ['ART', { zone: 'Africa/Cairo', other: 'America/Argentina/Buenos_Aires', isMisleading: true }],
  ['AST', { zone: 'America/Anchorage', other: 'America/Halifax', isMisleading: true }],
  ['BST', { zone: 'Asia/Dhaka', other: 'Europe/London', isMisleading: true }],
  ['CST', { zone: 'America/Chicago', other: 'Asia/Shanghai', isMisleading: false }],
  ['ECT', { zone: 'Europe/Paris', other: 'America/Guayaquil', isMisleading: false }],
  ['IST', { zone: 'Asia/Kolkata', other: 'Europe/Dublin', isMisleading: false }],
  ['NST', { zone: 'Pacific/Auckland', other: 'America/St_Johns', isMisleading: true }],
  ['PST', { zone: 'America/Los_Angeles', other: 'Asia/Manila', isMisleading: false }],
  ['SST', { zone: 'Pacific/Guadalcanal', other: 'Pacific/Pago_Pago', isMisleading: true }],
]);

export function ambiguousZone(timeZone: string | null): ZoneAbbreviation | undefined {
  return AMBIGUOUS.get(timeZone?.toUpperCase() ?? '');
}
