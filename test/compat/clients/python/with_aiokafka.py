"""The client program for aiokafka."""

import asyncio

from aiokafka import AIOKafkaConsumer, AIOKafkaProducer
from lines import batches, end_of_input, print_record, run


async def async_batches():
    """Reads the input in a thread, so that the client's background tasks keep running."""
    lines = batches()
    while batch := await asyncio.to_thread(next, lines, None):
        yield batch


async def send(producer, topic, records):
    await asyncio.gather(*[await producer.send(topic, value, key) for key, value in records])


async def produce(bootstrap, topic):
    async with AIOKafkaProducer(bootstrap_servers=bootstrap, enable_idempotence=True) as producer:
        async for _, records in async_batches():
            await send(producer, topic, records)


async def transact(bootstrap, topic):
    async with AIOKafkaProducer(bootstrap_servers=bootstrap, transactional_id=topic) as producer:
        async for verb, records in async_batches():
            await producer.begin_transaction()
            await send(producer, topic, records)
            await (producer.commit_transaction() if verb == "commit" else producer.abort_transaction())


async def consume(bootstrap, topic):
    closed = end_of_input()
    async with AIOKafkaConsumer(
        topic, bootstrap_servers=bootstrap, group_id=topic, auto_offset_reset="earliest", isolation_level="read_committed"
    ) as consumer:
        while not closed.is_set():
            for messages in (await consumer.getmany(timeout_ms=100)).values():
                for message in messages:
                    print_record(message.partition, message.offset, message.key, message.value)


asyncio.run(run(produce=produce, transact=transact, consume=consume))
