"""Runs the controls and the power loss tests, each in its own namespaces. See docs/internals/test-suite.md."""
import importlib.util
import os
import shutil
import subprocess
import sys

FILE_SYSTEMS = os.environ.get('FS', 'ext4 xfs btrfs').split()


def cuts(fs):
    """Returns the commands for one file system, with 68 cuts in total."""
    commands = [f'first_start.py {fs} --secure --cuts 14']
    for count in (1, 3, 5):
        machines = ' '.join([fs] * count)
        commands.append(f'first_start.py {machines} --cuts 6')
        commands.append(f'campaign.py all {machines} --flush --cuts 6')
        commands.append(f'campaign.py all {machines} --seconds 10 --cuts 6')
    return commands


# Each command has its expected exit code. Without flushing, the strict check must find lost records.
SUITES = {
    'control': [(f'control.py {" ".join(FILE_SYSTEMS)}', 0), ('campaign.py all ext4 --strict --seconds 3 --cuts 4', 1)],
    'cuts': [(command, 0) for fs in FILE_SYSTEMS for command in cuts(fs)],
    'sectors': [(f'sectors.py {fs}', 0) for fs in FILE_SYSTEMS],
}


def passes(command, expected):
    print(f'# {command}', flush=True)
    script, *words = command.split()
    return subprocess.call([sys.executable, os.path.join(os.path.dirname(__file__), script), *words]) == expected


names = sys.argv[1:] or list(SUITES)
if not set(names) <= set(SUITES):
    sys.exit(f'Usage: npm run test:power -- [{"] [".join(SUITES)}]')
if sys.platform != 'linux' or os.geteuid() != 0:
    sys.exit('These tests need Linux and root.')
if missing := [f'mkfs.{fs}' for fs in FILE_SYSTEMS if shutil.which(f'mkfs.{fs}') is None]:
    sys.exit(f'These tests need {" and ".join(missing)}. The variable FS selects other file systems.')
# A missing package also ends a script with exit code 1, which would pass as the control's expected fault.
if names != ['sectors'] and importlib.util.find_spec('confluent_kafka') is None:
    sys.exit('These tests need the Python package confluent-kafka.')
failed = [command for name in names for command, expected in SUITES[name] if not passes(command, expected)]
if failed:
    sys.exit('Failed:\n' + '\n'.join(failed))
print('ok')
