"""Makes one sector unreadable in each kind of file of a leader. Consumers must still receive all records."""
import glob
import os
import re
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
SERVERS = ','.join(f'127.0.0.1:{PORT + index}' for index in range(3))


def start(machine):
    machine.must(f'samsa up --port {PORT}')
    if not within(30, lambda: machine.run('samsa status').code == 0, 0.5):
        raise RuntimeError('the cluster is not healthy')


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
    for kind in KINDS:
        for restarts in (False, True):
            machine.boot(saved)
            start(machine)
            leader = re.search(r'"leader": ?(\d)', machine.must('samsa topic describe t --json'))[1]
            if restarts:
                machine.must(f'samsa chaos stop {leader}')
            machine.settle()
            path = max(glob.glob(f'{machine.home}/.samsa/node-{leader}/{kind}'), key=os.path.getsize)
            label = f'{kind} {"before a start" if restarts else "while running"}'
            try:
                machine.break_sector(path, os.path.getsize(path) // SECTOR // 2)
            except RuntimeError:
                if restarts or not kind.startswith('index/'):
                    raise
                print(label, 'not tested: LevelDB keeps the page in memory')
                cut(machine)
                continue
            if restarts:
                machine.run(f'samsa chaos start {leader} && samsa leader elect')
            is_complete = machine.run(f'timeout 40 {SAMSA} consume t --exit-at-end -b {SERVERS}').out == expected
            print(label, 'held' if is_complete else 'FAULT', f'after {machine.drive("fail")} failed reads')
            if not is_complete:
                faults.append(label)
            cut(machine)
    return ', '.join(faults)


main(scene)
