"""Declares a queue without a type, publishes numbers straight to it and consumes them, until stdin ends.

Usage: worker.py pika|kombu URL. The queue and the connection have the name of the library.
Prints "confirmed N" and "done N" for each message, and connects again whenever it is disconnected.
"""
import itertools
import select
import socket
import sys

library, url = sys.argv[1:]
numbers = map(str, itertools.count())
properties = {"connection_name": library}


def goes_on():
    return not select.select([sys.stdin], [], [], 0.1)[0]


def work_with_pika():
    import pika

    def take(channel, delivery, _properties, body):
        print("done", body.decode())
        channel.basic_ack(delivery.delivery_tag)

    parameters = pika.URLParameters(url)
    parameters.client_properties = properties
    with pika.BlockingConnection(parameters) as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        channel.queue_declare(library, durable=True)
        channel.basic_consume(library, take)
        while goes_on():
            number = next(numbers)
            channel.basic_publish("", library, number, pika.BasicProperties(delivery_mode=2))
            print("confirmed", number)
            connection.process_data_events()


def work_with_kombu():
    import kombu

    def take(body, message):
        print("done", body)
        message.ack()

    options = {"confirm_publish": True, "client_properties": properties}
    with kombu.Connection(url, transport_options=options) as connection:
        with connection.Consumer(kombu.Queue(library), callbacks=[take]):
            producer = connection.Producer()
            while goes_on():
                number = next(numbers)
                producer.publish(number, routing_key=library, delivery_mode=2)
                print("confirmed", number)
                try:
                    connection.drain_events(timeout=0.01)
                except socket.timeout:
                    pass


while goes_on():
    try:
        {"pika": work_with_pika, "kombu": work_with_kombu}[library]()
    except Exception as error:
        print("failed", repr(error))
        select.select([sys.stdin], [], [], 1)
