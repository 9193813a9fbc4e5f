/** Which errors count as the same, when failures are listed and when they are redriven. */
export interface ErrorText {
  readonly name: string;
  readonly message: string;
}

/** Ignores numbers and ids. Numbers of three digits stay, because they are usually status codes. */
export function errorGroupKey({ name, message }: ErrorText): string {
  const pattern = message.replaceAll(/[\da-f]{8}(?:-?[\da-f]{4})+|\d+/gi, (number) =>
    number.length === 3 ? number : '#',
  );
  return JSON.stringify([name, pattern]);
}
