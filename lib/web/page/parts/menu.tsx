/** A menu of actions. A destructive action asks for confirmation before it runs. */
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { useAction } from './action.tsx'
import { Dialog } from './dialog.tsx'
import { Icon } from './icon.tsx'
import { isReadOnly } from '../console.ts'

/** An action in a menu. */
export interface MenuItem {
  readonly text: string
  /** The question that the user must confirm. It marks the action as destructive. */
  readonly question?: string
  readonly run: () => Promise<unknown> | undefined
}

/** A button that opens a menu. The arrow keys move through the items, and Escape closes the menu. */
export function Menu({ label, items }: { readonly label: string; readonly items: readonly MenuItem[] }) {
  const button = useRef<HTMLButtonElement>(null)
  const [isOpen, setOpen] = useState(false)
  const [chosen, setChosen] = useState<MenuItem>()
  const { run, isBusy, problem } = useAction()
  const close = (): void => {
    button.current?.focus()
    setOpen(false)
  }
  const start = (item: MenuItem): void =>
    run(async () => {
      await item.run()
      setChosen(undefined)
    })
  const choose = (item: MenuItem): void => {
    close()
    setChosen(item)
    if (item.question === undefined) start(item)
  }
  if (isReadOnly) return null
  return (
    <>
      <button
        type="button"
        class="square"
        ref={button}
        aria-label={label}
        aria-haspopup="menu"
        aria-expanded={isOpen}
        onClick={() => setOpen(!isOpen)}
      >
        <Icon name="more" />
      </button>
      {isOpen && button.current !== null && <Items anchor={button.current} {...{ label, items, choose, close }} />}
      {chosen !== undefined && (chosen.question !== undefined || problem !== null) && (
        <Dialog title={chosen.text} close={() => setChosen(undefined)}>
          <p>{chosen.question}</p>
          {problem}
          <footer>
            <button type="button" class="danger" disabled={isBusy} onClick={() => start(chosen)}>
              {chosen.text}
            </button>
          </footer>
        </Dialog>
      )}
    </>
  )
}

function Items({
  anchor,
  label,
  items,
  choose,
  close,
}: {
  readonly anchor: HTMLElement
  readonly label: string
  readonly items: readonly MenuItem[]
  readonly choose: (item: MenuItem) => void
  readonly close: () => void
}) {
  const menu = useRef<HTMLDivElement>(null)
  useLayoutEffect(() => {
    menu.current?.querySelector('button')?.focus({ preventScroll: true })
    const closeOutside = ({ target }: Event): void => {
      if (!(target instanceof Node && (menu.current?.contains(target) === true || anchor.contains(target)))) close()
    }
    addEventListener('pointerdown', closeOutside)
    return () => removeEventListener('pointerdown', closeOutside)
  }, [])
  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.key === 'Escape' || event.key === 'Tab') return close()
    if (event.key !== 'ArrowDown' && event.key !== 'ArrowUp') return
    event.preventDefault()
    const buttons = [...(menu.current?.querySelectorAll('button') ?? [])]
    const index = buttons.findIndex((candidate) => candidate === document.activeElement)
    buttons.at((index + (event.key === 'ArrowDown' ? 1 : -1)) % buttons.length)?.focus()
  }
  // The position is fixed, because a table would clip a menu that is positioned inside it.
  const { top, bottom, right } = anchor.getBoundingClientRect()
  const side = bottom < innerHeight * 0.7 ? { top: `${bottom + 4}px` } : { bottom: `${innerHeight - top + 4}px` }
  const style = { ...side, right: `${document.documentElement.clientWidth - right}px` }
  return (
    <div class="menu" role="menu" aria-label={label} ref={menu} style={style} onKeyDown={onKeyDown}>
      {items.map((item) => (
        <button
          type="button"
          role="menuitem"
          tabIndex={-1}
          class={item.question === undefined ? '' : 'bad'}
          key={item.text}
          onClick={() => choose(item)}
        >
          {item.text}
        </button>
      ))}
    </div>
  )
}
