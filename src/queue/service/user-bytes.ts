/**
 * What each user holds of a resource that all share. A user may hold at most as much as stays free, so something is always left for
 * the others. The user is null while the authorizer is off, and nothing is counted.
 */
export class UserBytes {
  readonly #bytes = new Map<string, number>();

  of(user: string): number {
    return this.#bytes.get(user) ?? 0;
  }

  /** `free` is what is left before the user takes `bytes`. */
  exceeds(user: string | null, bytes: number, free: number): boolean {
    return user !== null && this.of(user) + bytes > free - bytes;
  }

  /** Negative `bytes` are given back. */
  add(user: string | null, bytes: number): void {
    if (user === null) return;
    const total = this.of(user) + bytes;
    if (total > 0) this.#bytes.set(user, total);
    else this.#bytes.delete(user);
  }
}
