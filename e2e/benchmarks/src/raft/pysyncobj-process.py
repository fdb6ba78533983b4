"""One PySyncObj node of replicate.bench.ts."""

import json
import os
import queue
import random
import sys
import time

from pysyncobj import SyncObj, SyncObjConf, replicated

_, size, directory, address, *others = sys.argv[1:]
entries = int(size)


class Counters(SyncObj):
    def __init__(self):
        os.makedirs(directory)
        # With the default periods of 100 and 50 ms, a call would mostly wait for a timer.
        conf = SyncObjConf(
            journalFile=f"{directory}/journal",
            fullDumpFile=f"{directory}/dump",
            appendEntriesPeriod=0.002,
            autoTickPeriod=0.002,
            connectionRetryTime=0.1,
        )
        super().__init__(address, others, conf)
        self.counts = dict.fromkeys(range(entries), 0)

    @replicated
    def increment(self, key):
        self.counts[key] += 1
        return self.counts[key]


def closed_loop(counters, callers, seconds):
    done = queue.SimpleQueue()
    latencies = []

    def call():
        start = time.perf_counter()
        counters.increment(random.randrange(entries), callback=lambda _, error: done.put((start, error)))

    started = time.perf_counter()
    for _ in range(callers):
        call()
    while callers > 0:
        start, error = done.get()
        now = time.perf_counter()
        if not error:
            latencies.append(1000 * (now - start))
        if now < started + seconds:
            call()
        else:
            callers -= 1
    if not latencies:
        return None
    latencies.sort()
    return {
        "perSecond": len(latencies) / (time.perf_counter() - started),
        "p50Ms": latencies[len(latencies) // 2],
        "p99Ms": latencies[len(latencies) * 99 // 100],
    }


counters = Counters()
for line in sys.stdin:
    load = json.loads(line)
    result = closed_loop(counters, **load) if counters._isLeader() else time.sleep(0.01)
    print(json.dumps(result), flush=True)
