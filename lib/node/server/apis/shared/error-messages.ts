/** Default messages for errors that need no details. */
import type { ErrorName } from '../../../../common/errors.ts'

const messages: Readonly<Partial<Record<ErrorName, string>>> = {
  UNKNOWN_TOPIC_OR_PARTITION: 'This server does not host this topic-partition.',
  UNKNOWN_TOPIC_ID: 'This server does not host this topic ID.',
  TOPIC_AUTHORIZATION_FAILED: 'Topic authorization failed.',
  GROUP_AUTHORIZATION_FAILED: 'Group authorization failed.',
  NOT_COORDINATOR: 'This is not the correct coordinator.',
  INVALID_GROUP_ID: 'The group id is invalid.',
  CLUSTER_AUTHORIZATION_FAILED: 'Cluster authorization failed.',
  TOPIC_DELETION_DISABLED: 'Topic deletion is disabled: delete.topic.enable is false.',
  INVALID_REQUEST: 'The request is invalid.',
  THROTTLING_QUOTA_EXCEEDED: 'The throttling quota has been exceeded.',
  UNKNOWN_SERVER_ERROR: 'The server experienced an unexpected error.',
}

/** Returns an error's default message, or its name if it has none. */
export function messageOf(error: ErrorName): string {
  return messages[error] ?? error
}
