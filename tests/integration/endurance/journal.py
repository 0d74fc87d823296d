"""Everything that a run has measured, as one line of JSON for each record."""

import json
import threading
import time


class Journal:
    def __init__(self, work):
        self.file = work / "records.jsonl"
        self.lock = threading.Lock()
        self.began = time.monotonic()

    def now(self):
        return time.monotonic() - self.began

    def record(self, kind, **fields):
        with self.lock, self.file.open("a") as file:
            print(json.dumps({"kind": kind, "at": round(self.now(), 1)} | fields), file=file)

    def say(self, text):
        minutes, seconds = divmod(int(self.now()), 60)
        print(f"{minutes // 60}:{minutes % 60:02}:{seconds:02} ({time.strftime('%H:%M:%S', time.gmtime())}) {text}", flush=True)

    def complain(self, text):
        """A broken promise that does not keep the run from going on."""
        self.record("complaint", text=text)
        self.say(f"FAILED: {text}")
