/** The entry point of the thread for large codec jobs. It is built as dist/lib/codec-thread.js. */
import { systemClock } from '../../../common/system-deps.ts'
import { serveJobs } from '../../../platform/job-thread.ts'
import { loadCodecs } from '../../../protocol/records/codecs.ts'
import { type CodecRequest, runCodecJob } from '../../broker/codecs/jobs.ts'

await loadCodecs()
serveJobs((request: CodecRequest) => [runCodecJob(request, systemClock), [request.batch.buffer as ArrayBuffer]])
