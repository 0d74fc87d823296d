"""Old clients wait for intents and holds, and never see half a transaction. Run by transactions_old_clients.sh."""

import contextlib
import itertools
import json
import os
import re
import signal
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor, wait

from s3_harness import SECRET, check, finish, run, section
from s3_signer import Client
from waiting import until

CATENA, OLD_CATENA, OLD_GATEWAY = sys.argv[1:]
BUCKET = "data"
WAITING_SECONDS = 0.7  # a request that takes this long is waiting for something
TRANSACTIONS = 300
pool = ThreadPoolExecutor(16)


def s3(method, key=None, **arguments):
    with contextlib.closing(Client(OLD_GATEWAY, "AKIATEST", SECRET)) as client:
        answer = client.request(method, BUCKET, key, **arguments)
    if answer.status >= 300:
        sys.exit(f"FAILED: {method} {key} through the old gateway: {answer.status} {answer.body}")
    return answer.body.decode()


# The value of generation N has N bytes, so a listing shows the generation too.
def s3_get(key):
    return len(s3("GET", key))


def s3_list(key):
    return int(re.search(r"<Size>(\d+)", s3("GET", parameters={"prefix": key}))[1])


def old_cat(key):
    return len(run(OLD_CATENA, "cat", f"{BUCKET}/{key}"))


def s3_put(key, generation):
    s3("PUT", key, body=b"x" * generation)


def transaction(keys, generation):
    """The command. Its first key is the home key."""
    return [CATENA, "txn", *(word for key in keys for word in ("set", f"{BUCKET}/{key}", "x" * generation))]


def keys_on(node):
    for number in range(100, 200):
        if json.loads(run(CATENA, "locate", "--json", f"{BUCKET}/{number}"))["members"][0]["node"] == node:
            yield str(number)


NODES = {each["id"]: each for each in json.loads(run(CATENA, "status", "--json"))["nodes"]}


@contextlib.contextmanager
def paused(node):
    os.kill(NODES[node]["pid"], signal.SIGSTOP)
    try:
        yield
    finally:
        os.kill(NODES[node]["pid"], signal.SIGCONT)


def wait_until_connected(client, node):
    """The node has answered the client's greeting: more has arrived than the eight bytes of nng's own handshake."""
    def has_answered():
        sockets = run("ss", "--tcp", "--info", "--processes", "--oneline", "dst", NODES[node]["address"])
        return any(int(count) > 8 for count in re.findall(rf"pid={client.pid},.* bytes_received:(\d+)", sockets))

    until(f"the client connects to node {node}", has_answered, 30, pause=0)


def repeat_until_it_waits(request, *arguments):
    def waiting_request():
        future = pool.submit(request, *arguments)
        if wait([future], WAITING_SECONDS).not_done:
            return future
        future.result()
        return None

    return until(f"{request.__name__} has to wait", waiting_request, 30, pause=0)


HOME = next(keys_on(1))
READ, WRITTEN, FREE = itertools.islice(keys_on(2), 3)


def meet_intents(kills_client):
    section(f"intents whose home is paused, of a {'killed' if kills_client else 'live'} client")
    run(*transaction([HOME, READ, WRITTEN, FREE], 1))
    check("the first generation", [s3_get(key) for key in (HOME, READ)] == [1, 1])
    with contextlib.ExitStack() as home:
        with paused(2):  # a client prepares nothing until it is connected to both heads (R173)
            client = subprocess.Popen(transaction([HOME, READ, WRITTEN], 2), stdout=subprocess.DEVNULL)
            wait_until_connected(client, 1)
            home.enter_context(paused(1))
        reads = [repeat_until_it_waits(s3_get, READ), pool.submit(old_cat, READ), pool.submit(s3_list, READ)]
        write = pool.submit(s3_put, WRITTEN, 3)
        if kills_client:
            client.kill()
        s3_put(FREE, 4)
        check("another key of that chain is served", old_cat(FREE) == 4)
        # This is longer than a node keeps a request waiting, so the clients also have to retry.
        check("no request passes an intent", not wait([*reads, write], 3).done)
    check("the transaction commits", client.wait() == 0 or kills_client)
    write.result()
    outcome = s3_get(HOME)
    check("all or nothing was written", s3_get(READ) == outcome and (outcome == 2 or kills_client))
    check("the waiting reads show no aborted write", all(read.result() <= outcome for read in reads))
    # A live client starts over if its attempt was aborted, and may then come after the put.
    check("the waiting put is stored", s3_get(WRITTEN) in ((3,) if kills_client else (2, 3)))


def meet_hold():
    section("a hold that lasts until its snapshot is called off")
    with paused(1):
        creation = subprocess.Popen([CATENA, "snapshot", "create", BUCKET, "never"])
        write = repeat_until_it_waits(s3_put, FREE, 5)
        deletion = pool.submit(run, OLD_CATENA, "rm", f"{BUCKET}/{WRITTEN}")
        write.result()
        deletion.result()
        check("the snapshot is called off", creation.wait() != 0)
    check("the waiting put is stored", old_cat(FREE) == 5)


def race():
    section("old clients race with transactions and snapshots")
    is_over = threading.Event()

    def read_in_turns(read):
        """Both keys always have the same generation, so half a transaction shows as a step back."""
        keys = itertools.cycle([HOME, READ])
        seen = []
        while not is_over.is_set():
            seen.append(read(next(keys)))
        check(f"{read.__name__} never sees half a transaction", seen == sorted(seen))
        check(f"{read.__name__} ran during the transactions", len(set(seen)) > TRANSACTIONS // 20)

    def write_around_snapshots():
        for generation in itertools.takewhile(lambda _: not is_over.is_set(), range(1, 40, 2)):
            s3_put(FREE, generation)
            run(CATENA, "snapshot", "create", BUCKET, f"s{generation}")
            s3_put(FREE, generation + 1)
            kept, home, other = (len(run(CATENA, "cat", f"{BUCKET}@s{generation}/{key}")) for key in (FREE, HOME, READ))
            check("a snapshot keeps what an old client replaces", kept == generation)
            check("a snapshot has whole transactions", home == other)

    run(*transaction([HOME, READ], 1))
    tasks = [pool.submit(read_in_turns, read) for read in (s3_get, s3_get, s3_list, old_cat)]
    tasks.append(pool.submit(write_around_snapshots))
    try:
        for generation in range(2, TRANSACTIONS):
            run(*transaction([HOME, READ] if generation % 2 else [READ, HOME], generation))
    finally:
        is_over.set()
    for task in tasks:
        task.result()


meet_intents(kills_client=False)
meet_intents(kills_client=True)
race()
meet_hold()
finish()
