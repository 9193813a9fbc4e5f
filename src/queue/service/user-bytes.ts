/** What each user holds of a resource that all share. The user is null while the authorizer is off, and nothing is counted. */

/** A limit together with the reserve beyond it, as a multiple of the limit. */
export const WITH_RESERVE = 1.25;

export class UserBytes {
  readonly #bytes = new Map<string, number>();

  of(user: string): number {
    return this.#bytes.get(user) ?? 0;
  }

  /** A user may hold as much as stays free, so something is always left for others. `free` is what is left before it takes `bytes`. */
  exceeds(user: string | null, bytes: number, free: number): boolean {
    return user === null || this.of(user) + bytes > free - bytes;
  }

  /** Anyone may fill `limit`. The reserve beyond it is for users who hold little. `held` is the total before `bytes` are taken. */
  isFull(user: string | null, bytes: number, held: number, limit: number): boolean {
    return held + bytes > limit && this.exceeds(user, bytes, limit * WITH_RESERVE - held);
  }

  /** Negative `bytes` are given back. */
  add(user: string | null, bytes: number): void {
    if (user === null) return;
    const total = this.of(user) + bytes;
    if (total > 0) this.#bytes.set(user, total);
    else this.#bytes.delete(user);
  }
}
