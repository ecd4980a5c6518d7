"""Cuts the power during the first start of a cluster and its first writes, with log.flush.before.ack."""
import argparse
import random
from lab import PORT, Machine, Moment, cut, main, node_command, now, within

parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument('fs', nargs='+', help='the file system of each machine')
parser.add_argument('--secure', action='store_true', help='run "samsa up --secure" on one machine')
parser.add_argument('--cuts', type=int, default=10)
flags = parser.parse_args()
SETTINGS = '--set log.flush.before.ack=true --set samsa.disk.reserve.bytes=0'
# A cut can leave a dead member in the group. Its session of 45 seconds restarts when the coordinator returns to its
# preferred replica after 30 seconds, so a read in the group can take about 80 seconds.
GROUP_READ_SECONDS = 120
TARGET = '' if flags.secure else f'--bootstrap 127.0.0.1:{PORT}'


def start(machines):
    first = machines[0]
    if flags.secure:
        first.must(f'samsa up --secure --port {PORT} {SETTINGS}')
    elif len(machines) == 1:
        first.start(f'samsa node start --data data --port {PORT} {SETTINGS}')
    else:
        for index, machine in enumerate(machines):
            machine.start(f'{node_command(index)} {SETTINGS}')

    def is_healthy():
        status = first.run(f'samsa status {TARGET}')
        return status.code == 0 and status.out.count(' running ') >= len(machines)

    if not within(60, is_healthy, 0.5):
        raise RuntimeError(' '.join(machine.output()[-400:] for machine in machines))


def write(machine, value, options=''):
    machine.must(f'samsa topic create t -p 1 --if-not-exists {TARGET}')
    machine.must(f'yes {value} | head -10 | samsa produce t {options} {TARGET}')


def read(machine, options='', **limits):
    return machine.must(f'samsa consume t --exit-at-end {options} {TARGET}', **limits).split()


def check(machines, was_written, was_read):
    """Raises an error unless the cluster returns with all that it has acknowledged."""
    first = machines[0]
    start(machines)
    write(first, 'new', '--transaction')
    if not within(30, lambda: first.run(f'samsa consume t --exit-at-end {TARGET}').out.count('new') == 10, 1):
        raise RuntimeError('a transaction stays open')
    if was_written and read(first).count('old') != 10:
        raise RuntimeError('records are lost')
    unread = read(first, '--group g', timeout=GROUP_READ_SECONDS)
    if unread.count('new') != 10 or was_read and 'old' in unread:
        raise RuntimeError(f'the group reads {unread}')


def scene():
    machines = [Machine(fs) for fs in flags.fs]
    first, began = machines[0], now()
    start(machines)
    # An interrupted transaction of the CLI would stay open for 15 minutes. campaign.py covers interrupted transactions.
    write(first, 'old')
    written_at = now()
    has_read = read(first, '--group g').count('old') == 10
    ends = cut(*machines)
    times = [moment.at for moment in first.flushes(ends[0], began)]
    for at in [ends[0].at, *random.sample(times, flags.cuts - 1)]:
        for machine, end in zip(machines, ends):
            machine.boot(Moment(end.tape, at))
        try:
            check(machines, at > written_at, has_read and at == ends[0].at)
        except RuntimeError as error:
            return f'after a cut at {at - began:.3f} s: {error}'
        print(f'{at - began:.3f} s held')
        cut(*machines)


main(scene)
