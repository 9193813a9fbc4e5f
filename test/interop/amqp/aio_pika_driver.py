"""aio-pika: a robust connection, concurrent confirms, a topic exchange, returns and its RPC pattern."""
import asyncio

import aio_pika
from aio_pika.patterns import JsonRPC
from steps import FIRST, LAST, NAME, show


async def main():
    async with await aio_pika.connect_robust(FIRST) as one, await aio_pika.connect_robust(LAST) as two:
        publisher, consumer = await one.channel(on_return_raises=True), await two.channel()
        exchange = await publisher.declare_exchange(NAME, aio_pika.ExchangeType.TOPIC, durable=True)
        await consumer.set_qos(prefetch_count=10)
        queue = await consumer.declare_queue(exclusive=True)
        await queue.bind(NAME, "log.*")
        messages = (aio_pika.Message(str(number).encode(), headers={"n": number}) for number in range(200))
        confirms = await asyncio.gather(*(exchange.publish(message, "log.info") for message in messages))
        show("confirms", sorted({confirm.name for confirm in confirms}))
        numbers = []
        async with queue.iterator() as deliveries:
            async for message in deliveries:
                async with message.process():
                    numbers.append(message.headers["n"])
                if len(numbers) == 200:
                    break
        show("order", [numbers == list(range(200)), message.exchange, message.routing_key])
        try:
            await exchange.publish(aio_pika.Message(b""), "other")
        except aio_pika.exceptions.PublishError as error:
            show("return", error.frame.reply_text)
        try:
            await (await one.channel()).get_queue(NAME)
        except aio_pika.exceptions.ChannelNotFoundEntity as error:
            show("missing queue", str(error))

        async def multiply(*, x, y):
            return x * y

        server, client = await JsonRPC.create(await one.channel()), await JsonRPC.create(await two.channel())
        await server.register(NAME, multiply, durable=True, auto_delete=True)
        show("rpc", [await client.call(NAME, {"x": 6, "y": y}) for y in range(3)])


asyncio.run(asyncio.wait_for(main(), 60))
