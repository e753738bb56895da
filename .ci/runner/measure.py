"""Usage: measure.py FILE COMMAND...

Runs a command, and writes the time and the CPU seconds so far to FILE twice a second.
Unlike `time`, it also counts daemons such as PostgreSQL and the compiler's server. It ends the
processes that the command leaves behind, and all of them when it receives SIGTERM or SIGINT.
"""

import contextlib
import ctypes
import os
import resource
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path

PR_SET_CHILD_SUBREAPER = 36
PF_KTHREAD = 0x200000
INTERVAL_SECONDS = 0.5

# Most processes are these, and reading them again would take a percent of a core.
KERNEL_THREADS: set[str] = set()


def list_descendants() -> Iterator[tuple[int, float]]:
    """Yields each process with its CPU seconds, including those of its finished children."""
    children: dict[int, list[tuple[int, float]]] = {}
    names = set(filter(str.isdigit, os.listdir("/proc")))
    for name in names - KERNEL_THREADS:
        with contextlib.suppress(OSError, IndexError), open(f"/proc/{name}/stat", "rb") as file:
            fields = file.read().rsplit(b")", 1)[1].split()
            if int(fields[6]) & PF_KTHREAD:
                KERNEL_THREADS.add(name)
            seconds = sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK")
            children.setdefault(int(fields[1]), []).append((int(name), seconds))

    KERNEL_THREADS.intersection_update(names)
    pending = [os.getpid()]
    while pending:
        for child in children.get(pending.pop(), []):
            pending.append(child[0])
            yield child


def take_sample() -> str:
    finished = resource.getrusage(resource.RUSAGE_CHILDREN)
    running = sum(seconds for _, seconds in list_descendants())
    return f"{time.time():.2f} {finished.ru_utime + finished.ru_stime + running:.2f}\n"


def reap(command: int) -> int | None:
    """Collects the children that have ended, and returns the command's exit code if it has."""
    while (ended := os.waitpid(-1, os.WNOHANG))[0]:
        if ended[0] == command:
            return os.waitstatus_to_exitcode(ended[1])
    return None


def signal_descendants(number: int) -> None:
    for process, _ in list_descendants():
        with contextlib.suppress(ProcessLookupError):
            os.kill(process, number)


def main(samples: Path, arguments: list[str]) -> int:
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with samples.open("w") as output:
        try:
            output.write(take_sample())
            command = subprocess.Popen(arguments, stdin=subprocess.DEVNULL)
            while (code := reap(command.pid)) is None:
                time.sleep(INTERVAL_SECONDS)
                output.write(take_sample())
            return code
        except KeyboardInterrupt:
            # Scripts get a moment to delete their temporary folders.
            signal.signal(signal.SIGTERM, signal.SIG_IGN)
            signal_descendants(signal.SIGTERM)
            time.sleep(2)
            return 130
        finally:
            output.write(take_sample())
            signal_descendants(signal.SIGKILL)


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1]), sys.argv[2:]))
