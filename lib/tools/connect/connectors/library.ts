/** Loads the optional libraries that connectors need and that are not installed with Samsa. */

/** Imports a package. If it is missing, throws an error that says how to install it. */
export async function loadLibrary<T>(name: string, version: string | number): Promise<T> {
  try {
    return (await import(name)) as T
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code !== 'ERR_MODULE_NOT_FOUND') throw cause
    throw new Error(`This connector needs the package ${name}: npm install ${name}@${version}`, { cause })
  }
}
