"""Clients that work as intended, each in a way that looks like a fault. They run until they are killed.

Usage: patterns.py poll|celery URL.
"""
import sys
import time

pattern, url = sys.argv[1:]


def poll():
    """Takes five messages a second from the queue "jobs", with basic.get."""
    import pika

    parameters = pika.URLParameters(url)
    parameters.client_properties = {"connection_name": "poller"}
    channel = pika.BlockingConnection(parameters).channel()
    while True:
        delivery, _properties, _body = channel.basic_get("jobs")
        if delivery:
            channel.basic_ack(delivery.delivery_tag)
        time.sleep(0.2)


def run_celery():
    """Runs a worker whose heartbeats nobody subscribes to, and which holds 20 tasks that are due in an hour."""
    from celery import Celery

    app = Celery("patterns", broker=url)

    @app.task
    def remind():
        pass

    for _ in range(20):
        remind.apply_async(countdown=3600)
    app.worker_main(["worker", "--without-gossip", "--without-mingle", "--pool=threads", "--concurrency=1"])


{"poll": poll, "celery": run_celery}[pattern]()
