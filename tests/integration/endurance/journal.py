"""What outlives a sitting: the state from which the next one goes on, and everything that was measured."""

import contextlib
import json
import threading
import time


class Journal:
    def __init__(self, work):
        self.state_file = work / "state.json"
        self.records_file = work / "records.jsonl"
        self.state = json.loads(self.state_file.read_text()) if self.state_file.exists() else {}
        self.lock = threading.RLock()
        self.began = time.monotonic() - self.state.get("seconds", 0)

    def now(self):
        """Seconds of all sittings."""
        return time.monotonic() - self.began

    def get(self, name, default=None):
        return self.state.get(name, default)

    def set(self, **values):
        with self.lock:
            self.state |= values | {"seconds": self.now()}
            draft = self.state_file.with_suffix(".new")
            draft.write_text(json.dumps(self.state, indent=1))
            draft.replace(self.state_file)

    def record(self, kind, **fields):
        with self.lock, self.records_file.open("a") as file:
            print(json.dumps({"kind": kind, "at": round(self.now(), 1)} | fields), file=file)
            self.set()

    def records(self, kind):
        with self.lock, contextlib.suppress(FileNotFoundError):
            return [record for record in map(json.loads, self.records_file.read_text().splitlines()) if record["kind"] == kind]
        return []

    def say(self, text):
        minutes, seconds = divmod(int(self.now()), 60)
        print(f"{minutes // 60}:{minutes % 60:02}:{seconds:02} ({time.strftime('%H:%M:%S', time.gmtime())}) {text}", flush=True)

    def complain(self, text):
        """A broken promise that does not keep the run from going on."""
        self.record("complaint", text=text)
        self.say(f"FAILED: {text}")
