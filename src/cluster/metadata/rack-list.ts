/** The name of the config that lists the preferred racks, and the check of its value. */

export const PREFERRED_RACKS = 'leader.preferred.racks';

const RACKS_MAX = 32;

/** What is wrong with the value, or null. A rack need not exist yet. */
export function invalidRackList(value: string): string | null {
  if (value.trim() === '') return null;
  const racks = value.split(',').map((rack) => rack.trim());
  if (/^(ordered_)?racks:/.test(value.trim())) return 'list the racks without a prefix, such as zone-a,zone-b';
  if (racks.includes('')) return 'a rack name is empty';
  if (racks.length > RACKS_MAX) return `it lists ${racks.length} racks, and at most ${RACKS_MAX} are allowed`;
  const repeated = racks.find((rack, at) => racks.indexOf(rack) !== at);
  return repeated === undefined ? null : `rack ${repeated} is listed twice`;
}
