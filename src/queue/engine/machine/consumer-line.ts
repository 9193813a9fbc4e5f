/**
 * Consumers that want a message, by descending priority and then in the order in which they joined.
 *
 * One that has searched and found nothing *rests*, and is not visited until something happens that may give it a message.
 * Consumers with equal indexed selectors form a *team*, and so do all the others. A team wakes and rests in one step.
 */
export interface LineMember {
  readonly priority: number;
  readonly options: {
    readonly singleActive?: string | undefined;
    readonly selectorKey?: { readonly text: string } | undefined;
  };
}

interface Team<Member> {
  /** With the number of their place in the line. */
  readonly all: Map<Member, number>;
  readonly awake: Set<Member>;
  wakes: number;
  /** Its `wakes` when it last rested, or a visit went through all members. After a later wake, all count as awake. */
  visitedAt: number;
}

export interface Tier<Member> {
  readonly priority: number;
  /** By the text of their selector. */
  readonly teams: Map<string | undefined, Team<Member>>;
  /** Those that may have an awake member. */
  readonly active: Set<Team<Member>>;
  /** The line's counters, as far as they have been passed on to the teams. */
  wakes: number;
  unindexedWakes: number;
}

/** The rest of a visit to a team. */
interface Visit<Member> {
  readonly members: Iterator<Member, void>;
  readonly team: Team<Member>;
  readonly member: Member;
  readonly place: number;
}

const teamNameOf = ({ options }: LineMember): string | undefined => options.selectorKey?.text;

const awakeOf = <Member>(team: Team<Member>): Map<Member, number> | Set<Member> =>
  team.visitedAt === team.wakes ? team.awake : team.all;

function wakeTeam<Member>(tier: Tier<Member>, team: Team<Member> | undefined): void {
  if (team === undefined) return;
  team.wakes += 1;
  tier.active.add(team);
}

/** Each awake member once, even if it moves to the back meanwhile. */
function* visitTeam<Member>(team: Team<Member>): Generator<Member, void> {
  const { wakes, visitedAt } = team;
  const members = awakeOf(team);
  let left = members.size;
  for (const member of members.keys()) {
    if (left === 0) break;
    left -= 1;
    if (members === team.all) team.awake.add(member);
    yield member;
    if (team.visitedAt !== visitedAt) return;
  }
  team.visitedAt = wakes;
}

function nextVisit<Member>(team: Team<Member>, members: Iterator<Member, void>): Visit<Member> | null {
  const { done, value: member } = members.next();
  return done === true ? null : { members, team, member, place: team.all.get(member) ?? 0 };
}

export class ConsumerLine<Member extends LineMember> {
  size = 0;
  /** Replaced, not changed, so that a loop over it may add and delete members. The tier of priority 0 always stays. */
  tiers: readonly Tier<Member>[] = [];
  readonly #byPriority = new Map<number, Tier<Member>>();
  readonly #exempt = new Set<Member>();
  #places = 0;
  #wakes = 0;
  #unindexedWakes = 0;

  has(member: Member): boolean {
    return this.#teamOf(member)?.all.has(member) === true;
  }

  /** A member keeps its place. */
  add(member: Member): void {
    const tier = this.#byPriority.get(member.priority) ?? this.#addTier(member.priority);
    let team = tier.teams.get(teamNameOf(member));
    if (team === undefined) {
      team = { all: new Map(), awake: new Set(), wakes: 0, visitedAt: 0 };
      tier.teams.set(teamNameOf(member), team);
    } else if (team.all.has(member)) return;
    this.size += 1;
    team.all.set(member, (this.#places += 1));
    team.awake.add(member);
    tier.active.add(team);
    if (member.options.singleActive === 'exempt') this.#exempt.add(member);
  }

  delete(member: Member): void {
    const [tier, name] = [this.#byPriority.get(member.priority), teamNameOf(member)];
    const team = tier?.teams.get(name);
    if (tier === undefined || team?.all.delete(member) !== true) return;
    this.size -= 1;
    team.awake.delete(member);
    if (this.#exempt.size > 0) this.#exempt.delete(member);
    if (team.all.size > 0 || (name === undefined && tier.priority === 0)) return;
    tier.teams.delete(name);
    tier.active.delete(team);
    if (tier.teams.size > 0 || tier.priority === 0) return;
    this.#byPriority.delete(tier.priority);
    this.tiers = this.tiers.filter((each) => each !== tier);
  }

  /** @param withTeam there is no message for the rest of its team either */
  rest(member: Member, withTeam: boolean): void {
    const team = this.#teamOf(member);
    team?.awake.delete(member);
    if (withTeam && team !== undefined) team.visitedAt = team.wakes;
  }

  wake(member: Member): void {
    const team = this.#teamOf(member);
    if (team?.all.has(member) !== true) return;
    team.awake.add(member);
    this.#byPriority.get(member.priority)?.active.add(team);
  }

  wakeSelector(text: string): void {
    for (const tier of this.tiers) wakeTeam(tier, tier.teams.get(text));
  }

  wakeUnindexed(): void {
    this.#unindexedWakes += 1;
  }

  wakeAll(): void {
    this.#wakes += 1;
  }

  /** The awake members of the tier for which `test` holds. Of more than `few`, all count. */
  count(tier: Tier<Member>, few: number, test: (member: Member) => boolean): number {
    let [awake, passed] = [0, 0];
    for (const team of this.#activeIn(tier)) awake += awakeOf(team).size;
    if (awake > few) return awake;
    for (const team of tier.active) for (const member of awakeOf(team).keys()) passed += Number(test(member));
    return passed;
  }

  /** Whether `test` holds for an awake member of the tier. It may move its member to the back, or delete it. */
  some(tier: Tier<Member>, test: (member: Member) => boolean): boolean {
    const visits: Visit<Member>[] = [];
    for (const team of this.#activeIn(tier)) {
      const visit = nextVisit(team, visitTeam(team));
      if (visit !== null) visits.push(visit);
    }
    if (visits.length > 1) visits.sort((left, right) => right.place - left.place);
    for (let visit = visits.pop(); visit !== undefined; visit = visits.pop()) {
      if (test(visit.member)) return true;
      const next = nextVisit(visit.team, visit.members);
      if (next === null) continue;
      let at = visits.length;
      while (at > 0 && (visits[at - 1]?.place ?? 0) < next.place) at -= 1;
      if (at === visits.length) visits.push(next);
      else visits.splice(at, 0, next);
    }
    return false;
  }

  /** Visits the awake members of each team until `isEnough` holds for one. Returns whether it did in any team. */
  visitTeams(tier: Tier<Member>, isEnough: (member: Member) => boolean): boolean {
    let isCutShort = false;
    for (const team of this.#activeIn(tier))
      for (const member of visitTeam(team)) {
        if (!isEnough(member)) continue;
        isCutShort = true;
        break;
      }
    return isCutShort;
  }

  /** A line without the consumers on standby. */
  forActive(active: Member | null): ConsumerLine<Member> {
    const line = new ConsumerLine<Member>();
    if (active !== null && this.has(active)) line.add(active);
    for (const member of this.#exempt) line.add(member);
    return line;
  }

  *[Symbol.iterator](): Generator<Member> {
    for (const { teams } of this.tiers) for (const { all } of teams.values()) yield* all.keys();
  }

  #teamOf(member: Member): Team<Member> | undefined {
    return this.size === 0 ? undefined : this.#byPriority.get(member.priority)?.teams.get(teamNameOf(member));
  }

  #activeIn(tier: Tier<Member>): ReadonlySet<Team<Member>> {
    if (tier.wakes !== this.#wakes) for (const team of tier.teams.values()) wakeTeam(tier, team);
    else if (tier.unindexedWakes !== this.#unindexedWakes) wakeTeam(tier, tier.teams.get(undefined));
    tier.wakes = this.#wakes;
    tier.unindexedWakes = this.#unindexedWakes;
    for (const team of tier.active) if (awakeOf(team).size === 0) tier.active.delete(team);
    return tier.active;
  }

  #addTier(priority: number): Tier<Member> {
    const [wakes, unindexedWakes] = [this.#wakes, this.#unindexedWakes];
    const tier: Tier<Member> = { priority, teams: new Map(), active: new Set(), wakes, unindexedWakes };
    this.#byPriority.set(priority, tier);
    this.tiers = [...this.tiers, tier].sort((left, right) => right.priority - left.priority);
    return tier;
  }
}
