/** Downloads jars from Maven Central into node_modules/.cache. */
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { runChild } from './children.ts'

const noDependencies = '<exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>'

function dependency(coordinates: string, exclusions: string): string {
  const tags = ['groupId', 'artifactId', 'version', 'classifier']
  const fields = coordinates.split(':').map((value, index) => `<${tags[index]}>${value}</${tags[index]}>`)
  return `<dependency>${fields.join('')}${exclusions}</dependency>`
}

const isInstalled = (program: string): Promise<boolean> =>
  runChild(program, ['-version']).then(
    ({ code }) => code === 0,
    () => false,
  )

/**
 * Returns a folder with `artifacts` and their dependencies, and with `singleJars` alone, or undefined if Java or Maven
 * is missing. Each entry is GROUP:ARTIFACT:VERSION[:CLASSIFIER].
 */
export async function installJars(
  name: string,
  artifacts: readonly string[],
  singleJars: readonly string[] = [],
): Promise<string | undefined> {
  const folder = resolve('node_modules/.cache', name)
  const [libs, marker] = [join(folder, 'libs'), join(folder, 'complete')]
  const pom = `<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>samsa</groupId><artifactId>jars</artifactId><version>1</version><packaging>pom</packaging>
  <dependencies>
    ${artifacts.map((artifact) => dependency(artifact, '')).join('')}
    ${singleJars.map((artifact) => dependency(artifact, noDependencies)).join('')}
  </dependencies>
</project>
`
  if (!(await isInstalled('java'))) return undefined
  if ((await readFile(marker, 'utf8').catch(() => '')) === pom) return libs
  if (!(await isInstalled('mvn'))) return undefined
  console.error(`Downloading jars with Maven into ${libs}.`)
  await rm(folder, { recursive: true, force: true })
  await mkdir(folder, { recursive: true })
  await writeFile(join(folder, 'pom.xml'), pom)
  const args = ['--quiet', '--batch-mode', 'dependency:copy-dependencies', `-DoutputDirectory=${libs}`]
  const { code, stdout, stderr } = await runChild('mvn', args, { cwd: folder })
  if (code !== 0) throw new Error(`Maven could not download the jars of ${name}:\n${stdout}${stderr}`)
  await writeFile(marker, pom)
  return libs
}
