/** The choice of a .proto file for values that have no schema id. */
import { useMemo, useRef } from 'preact/hooks'
import { useAction } from '../parts/action.tsx'
import { chooseProtoFiles, protoFilesOf } from './proto-files.ts'

/** The fields. `onChange` must increase `version`. */
export function ProtoChoice({
  topic,
  version,
  onChange,
}: {
  readonly topic: string
  readonly version: number
  readonly onChange: () => void
}) {
  const [picker, name] = [useRef<HTMLInputElement>(null), useRef<HTMLInputElement>(null)]
  const { run, problem } = useAction()
  const chosen = useMemo(() => protoFilesOf(topic), [topic, version])
  const choose = (): void =>
    run(async () => {
      const files = await Promise.all(
        Array.from(picker.current?.files ?? [], async (file) => ({ name: file.name, text: await file.text() })),
      )
      if (files.length === 0) return
      await chooseProtoFiles(topic, { files, message: name.current?.value.trim() || undefined })
      onChange()
    })
  if (chosen !== undefined)
    return (
      <p>
        Values are decoded as <code>{chosen.message}</code>.{' '}
        <button type="button" class="link" onClick={() => run(() => chooseProtoFiles(topic, undefined).then(onChange))}>
          Remove the .proto file
        </button>
      </p>
    )
  return (
    <>
      <p class="toolbar">
        <label title="For Protobuf without a registry. Also select the files that it imports.">
          Decode with a .proto file <input type="file" accept=".proto" multiple ref={picker} onChange={choose} />
        </label>
        <input
          aria-label="Protobuf type"
          placeholder="Message, if it has several"
          size={24}
          ref={name}
          onChange={choose}
        />
      </p>
      {problem}
    </>
  )
}
