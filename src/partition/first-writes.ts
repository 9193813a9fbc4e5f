/** Holds the writes to a provisional topic, in order, while the controller makes it an ordinary one. */
export class FirstWrites {
  readonly #keepTopic: () => Promise<void> | undefined;
  readonly #held: (() => void)[] = [];
  #isAsking = false;

  constructor(keepTopic: () => Promise<void> | undefined) {
    this.#keepTopic = keepTopic;
  }

  /** `resume` is also called if the request fails. */
  hold(resume: () => void): void {
    this.#held.push(resume);
    if (this.#isAsking) return;
    this.#isAsking = true;
    void Promise.resolve(this.#keepTopic()).then(() => {
      this.#isAsking = false;
      this.release();
    });
  }

  release(): void {
    for (const resume of this.#held.splice(0)) resume();
  }
}
