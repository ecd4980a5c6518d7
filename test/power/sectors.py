"""Makes one sector unreadable in each kind of file of a leader. Consumers must still receive all records."""
import glob
import json
import os
import sys
from lab import PORT, SAMSA, SECTOR, Machine, cut, main, within

KINDS = [
    'segments/t-0*/*.log',
    'journal/*.journal',
    'index/*.log',
    'index/*.ldb',
    'index/MANIFEST-*',
    'index/CURRENT',
    'index/LOG',
    'samsa-format'
]
CASES = [(kind, when) for kind in KINDS for when in ('while running', 'before a start')]
CASES.append(('journal/*.journal', 'without readers'))
SERVERS = ','.join(f'127.0.0.1:{PORT + index}' for index in range(3))


def start(machine):
    machine.must(f'samsa up --port {PORT}')
    if not within(30, lambda: machine.run('samsa status').code == 0, 0.5):
        raise RuntimeError('the cluster is not healthy')


def check(machine, kind, when, expected):
    """Breaks a sector of the preferred leader. Returns the fault, if any."""
    def partition():
        return json.loads(machine.must('samsa topic describe t --json'))['topics'][0]['partitionList'][0]

    def leads():
        machine.run('samsa leader elect')
        return partition()['leader'] == node

    node = partition()['replicas'][0]
    if when == 'before a start':
        machine.must(f'samsa chaos stop {node}')
    elif not within(30, leads):
        raise RuntimeError(f'node {node} does not lead')
    machine.settle()
    path = max(glob.glob(f'{machine.home}/.samsa/node-{node}/{kind}'), key=os.path.getsize)
    machine.break_sector(path, os.path.getsize(path) // SECTOR // 2)
    if when == 'before a start':
        started = machine.run(f'samsa chaos start {node}')
        if started.code == 0:
            within(30, leads)
        elif 'disk' not in started.text:
            return f'the error does not mention the disk: {started.text}'
        else:
            print(started.text)
    if when == 'without readers':
        if not within(150, lambda: not os.path.exists(path), 1):
            return 'the journal is not drained'
        if f'The disk of node {node} could not read' not in machine.run('samsa status').text:
            return 'the status does not name the disk'
    if machine.run(f'timeout 40 {SAMSA} consume t --exit-at-end -b {SERVERS}').out != expected:
        return 'the consumer lacks records'


def scene():
    fs = sys.argv[1] if len(sys.argv) > 1 else 'ext4'
    # Btrfs would store small files inside its metadata.
    machine = Machine(fs, 'max_inline=0' if fs == 'btrfs' else 'defaults')
    start(machine)
    machine.must('samsa topic create t -p 1 && head -c 6000000 /dev/urandom | base64 -w 20000 | samsa produce t')
    if not within(90, lambda: len(glob.glob(f'{machine.home}/.samsa/node-*/segments/t-0*')) == 3):
        raise RuntimeError('there are no segment files')
    machine.must('seq 1000 | samsa produce t')
    expected = machine.must('samsa consume t --exit-at-end')
    machine.must('samsa down')
    machine.settle()
    [saved], faults = cut(machine), []
    for kind, when in CASES:
        machine.boot(saved)
        start(machine)
        fault = check(machine, kind, when, expected)
        print(kind, when, f'FAULT: {fault}' if fault else 'held', f'after {machine.drive("fail")} failed reads')
        if fault:
            faults.append(f'{kind} {when}')
        cut(machine)
    return ', '.join(faults)


main(scene)
