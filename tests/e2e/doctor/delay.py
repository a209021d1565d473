"""delay.py ADDRESS PORT TARGET_PORT SECONDS: relays to a port on loopback, and delays all bytes."""

import asyncio
import sys

ADDRESS = sys.argv[1]
PORT, TARGET_PORT, SECONDS = int(sys.argv[2]), int(sys.argv[3]), float(sys.argv[4])


async def copy(source: asyncio.StreamReader, sink: asyncio.StreamWriter) -> None:
    loop = asyncio.get_running_loop()
    try:
        while chunk := await source.read(65536):
            loop.call_later(SECONDS, sink.write, chunk)
    except OSError:
        pass
    loop.call_later(SECONDS, sink.close)


async def relay(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    try:
        target_reader, target_writer = await asyncio.open_connection("127.0.0.1", TARGET_PORT)
    except OSError:
        writer.close()
        return
    await asyncio.gather(copy(reader, target_writer), copy(target_reader, writer))


async def main() -> None:
    await (await asyncio.start_server(relay, ADDRESS, PORT)).serve_forever()


asyncio.run(main())
