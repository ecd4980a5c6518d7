"""Shows that a cut keeps flushed data, loses the page cache and the drive's cache, and changes the boot id."""
import os
import sys
from lab import Machine, cut, main


def scene():
    for fs in sys.argv[1:] or ('ext4', 'xfs', 'btrfs'):
        m = Machine(fs)
        boot = m.must('cat /proc/sys/kernel/random/boot_id')
        write = 'head -c 409600 /dev/zero | tr "\\0" {} | dd bs=409600 iflag=fullblock status=none of={}'.format
        m.must('touch direct; chattr +C direct; ' + write('o', 'direct'))  # Btrfs must overwrite this file in place.
        m.settle()
        m.must(
            ' && '.join(
                [
                    write('x', 'unsynced'),
                    write('x', 'synced conv=fsync'),
                    write('x', 'direct conv=notrunc oflag=direct')
                ]
            )
        )
        [end] = cut(m)
        for keep in (0, 0.5, 1):
            m.boot(end, keep)
            left = {
                name: int(m.must(f'cat {name} | tr -cd x | wc -c')) // 4096 for name in ('synced', 'unsynced', 'direct')
            }
            print(fs, f'keep={keep}: of 100 sectors', left)
            if left['synced'] != 100 or left['unsynced'] or abs(left['direct'] - 100 * keep) > 25:
                return 'the cut is not realistic'
            if m.must('cat /proc/sys/kernel/random/boot_id') == boot:
                return 'the boot id is unchanged'
            cut(m)


main(scene)
