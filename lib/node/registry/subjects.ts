/** Subject names and contexts. A subject outside of the default context has the qualified name `:.context:name`. */

/** The name of the default context. */
export const defaultContext = '.'

/** The scope of the global settings, which apply unless a subject or its context overrides them. */
export const globalScope = ':.__GLOBAL:'

/** Splits a subject into its context and its name. The name is empty for the context itself. */
export function splitSubject(subject: string): { readonly context: string; readonly name: string } {
  const [, context = defaultContext, name = subject] = /^:(\.[^:]*):?(.*)$/s.exec(subject) ?? []
  return { context, name }
}

/** Returns the context of a subject. */
export function contextOf(subject: string): string {
  return subject.startsWith(':') ? splitSubject(subject).context : defaultContext
}

/** Returns the context that a path names as `eu`, `.eu` or `:.eu:`. */
export function contextNamed(text: string): string {
  return `.${text.replace(/^:?\.?|:$/g, '')}`
}

/** Returns the qualified name of a subject. `context` applies if the subject does not name a context itself. */
export function qualified(subject: string, context: string): string {
  const parts = subject.startsWith(':.') ? splitSubject(subject) : { context, name: subject }
  return parts.context === defaultContext ? parts.name : `:${parts.context}:${parts.name}`
}

/** Returns the topic whose ACLs apply to a subject: `orders` for `orders-key` and `orders-value`, or else its name. */
export function topicOf(subject: string): string {
  return splitSubject(subject).name.replace(/-(?:key|value)$/, '')
}
