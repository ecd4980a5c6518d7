/** The building blocks of a view: its frame, cards, statistics, tabs and empty states. */
import type { ComponentChildren } from 'preact'
import { linkTo } from '../route.ts'
import type { DataState } from './action.tsx'
import type { Tone } from './badge.tsx'
import { Icon, type IconName } from './icon.tsx'
import { capitalized } from './text.ts'
import { Title } from './title.tsx'
import { Waiting } from './waiting.tsx'

interface Parent {
  readonly children?: ComponentChildren
}

/** The frame of a view. `parent` is the section that the breadcrumb leads back to. */
export function View({
  title,
  parent,
  summary,
  actions,
  children,
}: Parent & {
  readonly title: string
  readonly parent?: string
  readonly summary?: ComponentChildren
  readonly actions?: ComponentChildren
}) {
  return (
    <main>
      <header class="view-header">
        {parent !== undefined && (
          <a class="breadcrumb" href={linkTo(parent)}>
            {capitalized(parent)}
          </a>
        )}
        <Title>{title}</Title>
        <span class="summary">{summary}</span>
        <div class="actions">{actions}</div>
      </header>
      {children}
    </main>
  )
}

/** A titled section. `aside` is shown at the right of the title. */
export function Card({
  title,
  aside,
  children,
}: Parent & { readonly title: string; readonly aside?: ComponentChildren }) {
  return (
    <section class="card" aria-label={title}>
      <header>
        <h2>{title}</h2>
        {aside}
      </header>
      {children}
    </section>
  )
}

/** A statistic, for a `dl` with the class `stats`. `note` explains what the value includes. */
export function Stat({
  label,
  note,
  tone = 'plain',
  children,
}: Parent & {
  readonly label: string
  readonly note?: ComponentChildren
  readonly tone?: Tone
}) {
  return (
    <div data-stat={label} data-tone={tone}>
      <dt>{label}</dt>
      <dd class="figure">{children}</dd>
      <dd class="note">{note}</dd>
    </div>
  )
}

/** Links to the sections of a view. */
export function Tabs({
  label,
  current,
  tabs,
}: {
  readonly label: string
  readonly current: string
  readonly tabs: readonly { readonly id: string; readonly text: string; readonly href: string }[]
}) {
  return (
    <nav class="tabs" aria-label={label}>
      {tabs.map(({ id, text, href }) => (
        <a href={href} key={id} aria-current={id === current ? 'page' : undefined}>
          {text}
        </a>
      ))}
    </nav>
  )
}

/** An empty state. `children` tell the user how to add content. */
export function Empty({ icon, title, children }: Parent & { readonly icon: IconName; readonly title: string }) {
  return (
    <div class="empty" data-icon={icon}>
      <Icon name={icon} />
      <b>{title}</b>
      {children !== undefined && <p>{children}</p>}
    </div>
  )
}

/** Shows the error of a request, a placeholder until its first response arrives, or why the response is incomplete. */
export function Loading({ state: { data, problem } }: { readonly state: DataState<unknown> }) {
  if (problem !== undefined) return <p class="problem">{problem}</p>
  if (data === undefined) return <Waiting />
  const { incomplete } = data as { readonly incomplete?: string }
  return incomplete === undefined ? null : (
    <p class="caution" role="status">
      {incomplete}
    </p>
  )
}
