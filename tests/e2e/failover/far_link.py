"""A TCP relay that makes a client seem far away."""

from __future__ import annotations

import asyncio
import threading
from contextlib import suppress
from urllib.parse import urlsplit


class FarLink:
    """Relays connections to `url`. Its delay may change at any time, so a set-up can be quick."""

    def __init__(self, url: str) -> None:
        self.target = urlsplit(url)
        self.round_trip_s = 0.0
        self.runner = asyncio.Runner()
        self.loop = self.runner.get_loop()
        self.server = self.runner.run(asyncio.start_server(self.relay, "127.0.0.1"))
        self.url = f"http://127.0.0.1:{self.server.sockets[0].getsockname()[1]}"
        self.thread = threading.Thread(target=self.loop.run_forever, daemon=True)
        self.thread.start()

    def close(self) -> None:
        self.loop.call_soon_threadsafe(self.loop.stop)
        self.thread.join()
        self.server.close()
        self.runner.close()  # It cancels the open relays.

    async def relay(self, requests: asyncio.StreamReader, client: asyncio.StreamWriter) -> None:
        with suppress(OSError):
            answers, member = await asyncio.open_connection(self.target.hostname, self.target.port)
            await asyncio.gather(self.carry(requests, member), self.carry(answers, client))

    async def carry(self, source: asyncio.StreamReader, target: asyncio.StreamWriter) -> None:
        with suppress(OSError):
            while data := await source.read(1 << 16):
                self.loop.call_later(self.round_trip_s / 2, target.write, data)
        self.loop.call_later(self.round_trip_s / 2, target.close)
