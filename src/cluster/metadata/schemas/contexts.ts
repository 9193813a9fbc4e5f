/** A context is a namespace of subjects and ids. It is written as the prefix of its subjects, `:.NAME:`, and the default one as ''. */

export const contextOf = (subject: string): string => /^:\.[^:]+:/.exec(subject)?.[0] ?? '';

/** The name of a context alone holds the settings of all its subjects. */
export const isContext = (name: string): boolean => contextOf(name) === name;

/** A subject without a context belongs to that of the request, or of the schema that refers to it. */
export const qualified = (context: string, subject: string): string =>
  contextOf(subject) === '' ? context + subject : subject;

/** Identifies a schema among all contexts. `scope` is its context, or any subject in that. */
export const schemaKey = (scope: string | undefined, id: number): string => `${contextOf(scope ?? '')}${id}`;
