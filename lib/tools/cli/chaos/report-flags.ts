/** The flags with which every kind of verdict is also written to files. */

export const reportOption = ['--report <file>', 'write the report, a self-contained HTML page, to this file'] as const

export const junitOption = ['--junit <file>', 'also write the verdict as JUnit XML, for a CI system'] as const

export interface ReportFileFlags {
  readonly report?: string
  readonly junit?: string
}
